package dev.queencell.broker.timers;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.Slice;
import dev.queencell.platform.Json;
import java.util.Base64;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * The attributes of a timer's entry, stored as the JSON of this record. The entry's value is the
 * payload.
 *
 * @param txn the transaction id that the message will have
 * @param encrypted the client has encrypted the payload itself
 * @param sealed the broker has encrypted the payload
 * @param producerSub null for nobody
 * @param attempts tries to fire that have failed
 * @param lastError null for none
 * @param headers the text of a JSON object, sealed if the payload is; null for none
 */
record PendingTimer(
    String partition,
    String txn,
    UUID messageId,
    long deliverAtMicros,
    boolean payloadZstd,
    boolean encrypted,
    boolean sealed,
    String producerSub,
    int attempts,
    String lastError,
    @JsonInclude(JsonInclude.Include.NON_NULL) String headers) {
  static final int PAYLOAD_BYTES_MAX = 1024 * 1024;

  static PendingTimer of(Entry entry) {
    return Json.mapper().readValue(entry.attributes(), PendingTimer.class);
  }

  String attributes() {
    return Json.mapper().writeValueAsString(this);
  }

  PendingTimer failed(String error) {
    return new PendingTimer(
        partition,
        txn,
        messageId,
        deliverAtMicros,
        payloadZstd,
        encrypted,
        sealed,
        producerSub,
        attempts + 1,
        error,
        headers);
  }

  /** The message that was promised. */
  PushItem message(String queue, Slice payload, PayloadCipher cipher) {
    return new PushItem(
            queue,
            partition,
            Slice.utf8(txn),
            producerSub == null ? null : Slice.utf8(producerSub),
            payload,
            messageId)
        .withHeaders(headers == null ? null : cipher.opened(Slice.utf8(headers)));
  }

  /**
   * A timer as reads show it. The writer fires in one step, so that no timer is ever seen claimed.
   */
  static ObjectNode document(Entry entry) {
    var timer = of(entry);
    var document =
        Json.object()
            .put("queue", entry.key().space())
            .put("timerKey", entry.key().key())
            .put("partition", timer.partition)
            .put("deliverAt", Times.text(timer.deliverAtMicros))
            .put("txn", timer.txn)
            .put("messageId", timer.messageId.toString())
            .put("payloadZstd", timer.payloadZstd)
            .put("encrypted", timer.encrypted || timer.sealed)
            .put("producerSub", timer.producerSub)
            .put("attempts", timer.attempts)
            .put("lastError", timer.lastError)
            .put("claimed", false)
            .put("createdAt", Times.text(entry.createdAtMicros()))
            .put("updatedAt", Times.text(entry.updatedAtMicros()));
    if (timer.headers != null) {
      document.set("headers", Json.mapper().readTree(timer.headers));
    }
    return entry.value() == null
        ? document
        : document.put("payload", Base64.getEncoder().encodeToString(entry.value()));
  }
}
