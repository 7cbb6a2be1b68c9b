package dev.queencell.broker.http;

import dev.queencell.broker.store.QueueOptions;
import dev.queencell.http.Json;
import tools.jackson.databind.node.ObjectNode;

/** The options of a queue as answers show them. */
public final class OptionsDocument {
  private OptionsDocument() {}

  /** The options that are the queue's own, without its namespace and task. */
  public static ObjectNode of(QueueOptions o) {
    var document = contractOptions(o);
    // Options of this broker alone show only where they are used.
    if (o.backPressure()) {
      document.put("backPressure", true);
    }
    if (!o.retryLimitCounts().isEmpty()) {
      document.put("retryLimitCounts", o.retryLimitCounts());
    }
    if (o.relaxesLeases()) {
      document.put("leaseDurability", o.leaseDurability());
    }
    if (!o.paused().equals(QueueOptions.Paused.NOTHING)) {
      document.set("paused", paused(o));
    }
    return document;
  }

  public static ObjectNode paused(QueueOptions o) {
    return Json.object().put("pops", o.paused().pops()).put("pushes", o.paused().pushes());
  }

  private static ObjectNode contractOptions(QueueOptions o) {
    return Json.object()
        .put("leaseTime", o.leaseTime())
        .put("retryLimit", o.retryLimit())
        .put("deadLetterQueue", o.deadLetterQueue())
        .put("dlqAfterMaxRetries", o.dlqAfterMaxRetries())
        .put("delayedProcessing", o.delayedProcessing())
        .put("windowBuffer", o.windowBuffer())
        .put("minPopWaitTime", o.minPopWaitTime())
        .put("retentionEnabled", o.retentionEnabled())
        .put("retentionSeconds", o.retentionSeconds())
        .put("completedRetentionSeconds", o.completedRetentionSeconds())
        .put("maxWaitTimeSeconds", o.maxWaitTimeSeconds())
        .put("encryptionEnabled", o.encryptionEnabled())
        .put("dedupWindowSeconds", o.dedupWindowSeconds())
        .put("retentionSinkHold", o.retentionSinkHold())
        .put("retentionSinkHoldMaxSeconds", o.retentionSinkHoldMaxSeconds())
        .put("priority", o.priority())
        .put("ttl", o.ttl())
        .put("maxSize", o.maxSize())
        .put("retryDelay", o.retryDelay());
  }
}
