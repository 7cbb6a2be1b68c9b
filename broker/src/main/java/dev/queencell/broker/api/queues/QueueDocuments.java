package dev.queencell.broker.api.queues;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.MessageCounts;
import dev.queencell.broker.api.http.OptionsDocument;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.engine.QueueView.PartitionView;
import dev.queencell.broker.engine.rule.TargetRules;
import java.net.URI;
import java.util.stream.Stream;

/**
 * Builds the JSON with which the management API shows one queue. The format is that of Queen MQ,
 * another queue server; a field that this broker does not count is {@code null}, except {@code
 * batchesConsumed} (0).
 */
record QueueDocuments(QueueView queue) {
  Document configured() {
    return Document.of("configured", true)
        .put("queueId", queue.id())
        .put("partitionId", null)
        .put("queue", queue.name())
        .put("namespace", queue.namespace())
        .put("task", queue.task())
        .put("storage", "segments")
        .put("options", OptionsDocument.of(queue.options()))
        .put("explicitOptions", OptionsDocument.explicit(queue.options()));
  }

  Document listRow() {
    var messages =
        Document.of("total", queue.retained())
            .put("pending", queue.pending())
            .put("processing", queue.processing())
            .put("deadLetter", queue.deadLetters());
    var delivery = queue.options().delivery();
    return row()
        .putUnlessNull("delivery", delivery == SPAN ? null : delivery.toString())
        .putUnlessNull("sqs", sqs())
        .putUnlessNull("target", target())
        .putAll(storage())
        .put("messages", messages);
  }

  /** The redrive policy of an SQS queue; null for a native queue. */
  private Document sqs() {
    var sqs = queue.options().sqs();
    if (sqs == null) {
      return null;
    }
    var document = new Document();
    if (sqs.redrive() != null) {
      document
          .put("deadLetterQueue", sqs.redrive().target())
          .put("maxReceiveCount", sqs.redrive().maxReceiveCount());
    }
    return sqs.hasTakenDeadLetters() ? document.put("hasTakenDeadLetters", true) : document;
  }

  /** The host and the state of the queue's target; null without one. */
  private Document target() {
    var target = queue.options().target();
    return target == null
        ? null
        : Document.of("host", URI.create(target.settings().url()).getHost())
            .put("state", TargetRules.state(target.health()).word());
  }

  Document statusRow() {
    return row().put("messages", totals());
  }

  Document detail(Stream<PartitionView> partitions) {
    var options = OptionsDocument.of(queue.options());
    return identity()
        .put("options", options.put("namespace", queue.namespace()).put("task", queue.task()))
        .put("explicitOptions", OptionsDocument.explicit(queue.options()))
        .putUnlessNull("target", target())
        .put("partitions", partitions.map(QueueDocuments::detailOf))
        .put("totals", totals())
        .putAll(storage());
  }

  Document status(Stream<PartitionView> partitions) {
    var options = queue.options();
    var config =
        Document.of("leaseTime", options.leaseTime())
            .put("retryLimit", options.retryLimit())
            .put("ttl", options.ttl())
            .put("maxSize", options.maxSize())
            .put("delayedProcessing", options.delayedProcessing())
            .put("windowBuffer", options.windowBuffer());
    return Document.of("queue", identity().put("config", config))
        .put("partitions", partitions.map(QueueDocuments::statusOf))
        .put("totals", totals());
  }

  /** The backlog of a partition. A message that waits for its retry is pending and not ready. */
  record Depth(String partition, long pending, long processing, long ready) {
    static Depth of(PartitionView partition) {

      return new Depth(
          partition.name(), partition.pending(), partition.processing(), partition.ready());
    }
  }

  /**
   * The backlog of the queue. A group that conflates has one message to come per partition.
   *
   * @param group the group it was counted for, or null
   */
  Document depth(String group, Stream<PartitionView> partitions) {
    return Document.of("queue", queue.name())
        .put("group", group)
        .put("pending", queue.pending())
        .put("processing", queue.processing())
        .put("ready", queue.ready())
        .put("partitionsPending", queue.pendingPartitions())
        .put("partitionsReady", queue.readyPartitions())
        .put("conflation", queue.conflation())
        .put("effectivePending", queue.conflation() ? queue.pendingPartitions() : queue.pending())
        .put("effectiveReady", queue.conflation() ? queue.readyPartitions() : queue.ready())
        .put("partitions", partitions.map(Depth::of));
  }

  private Document identity() {
    return Document.of("id", queue.id())
        .put("name", queue.name())
        .put("namespace", queue.namespace())
        .put("task", queue.task())
        .put("createdAt", queue.createdAt());
  }

  private Document row() {
    var row =
        identity()
            .put("partitions", queue.partitionCount())
            .put("paused", OptionsDocument.paused(queue.options()));
    return queue.options().pauser() == null ? row : row.put("pauser", queue.options().pauser());
  }

  private Document storage() {
    var segments = Document.of("segments", queue.segments()).put("messages", queue.retained());
    return Document.of("retainedBytes", queue.retainedBytes()).put("segments", segments);
  }

  private MessageCounts totals() {
    return new MessageCounts(
        queue.retained(), queue.pending(), queue.processing(), queue.deadLetters());
  }

  private static Document detailOf(PartitionView partition) {
    return around(partition, Document.of("stats", counts(partition)));
  }

  private static Document statusOf(PartitionView partition) {
    return around(
        partition,
        Document.of("messages", counts(partition))
            .put("stats", counts(partition))
            .put("cursor", Document.of("batchesConsumed", 0))
            .put("lastActivity", partition.newestMessage()));
  }

  /** A partition's identity and times around its counts. */
  private static Document around(PartitionView partition, Document counts) {
    return Document.of("id", partition.id())
        .put("name", partition.name())
        .put("createdAt", partition.createdAt())
        .putAll(counts)
        .put("oldestMessage", partition.oldestMessage())
        .put("newestMessage", partition.newestMessage());
  }

  private static MessageCounts counts(PartitionView partition) {
    return new MessageCounts(
        partition.retained(), partition.pending(), partition.processing(), partition.deadLetters());
  }
}
