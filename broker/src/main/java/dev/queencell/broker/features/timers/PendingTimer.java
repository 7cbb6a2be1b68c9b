package dev.queencell.broker.features.timers;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.api.json.MessageHeaders;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.Json;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * The metadata of a timer (a scheduled message) that has not fired yet, stored as this record's
 * JSON in the attributes of the timer's key-value row ({@link Entry}). The row's value is the
 * payload.
 *
 * @param txn the transaction id that the message will have; a cron schedule appends the planned
 *     instant
 * @param deliverAtMicros by the wall clock as it was when the timer was stored
 * @param encrypted the client has encrypted the payload itself
 * @param sealed the broker has encrypted the payload
 * @param producerSub the producer's token subject; null for none
 * @param attempts failed attempts to fire
 * @param lastError null for none
 * @param headers the text of a JSON object, encrypted if the payload is; null for none
 * @param schedule null for a timer that fires once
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
    @JsonInclude(JsonInclude.Include.NON_NULL) String headers,
    @JsonInclude(JsonInclude.Include.NON_NULL) Schedule schedule) {
  static final int PAYLOAD_BYTES_MAX = 1024 * 1024;

  static PendingTimer of(Entry entry) {
    return Json.mapper().readValue(entry.attributes(), PendingTimer.class);
  }

  /** The schedule of an entry; null without an entry, and for a timer that fires once. */
  static Schedule scheduleOf(Entry entry) {
    return entry == null ? null : of(entry).schedule;
  }

  String attributes() {
    return Json.mapper().writeValueAsString(this);
  }

  /** The broker time at which a timer that is being stored falls due. */
  long dueMicros(Timeline timeline) {
    return deliverAtMicros + timeline.offsetMicros();
  }

  /** The timer after a failed attempt to fire. */
  PendingTimer failed(String error) {
    return with(messageId, deliverAtMicros, attempts + 1, error, schedule);
  }

  /**
   * The timer of a schedule's next run.
   *
   * @param error why the last run was skipped; null when it pushed a message
   */
  PendingTimer setAgain(EntryKey key, Schedule next, UUID nextId, String error) {
    return with(nextId, next.deliverAtMicros(key), attempts, error, next);
  }

  private PendingTimer with(UUID id, long atMicros, int tries, String error, Schedule runs) {
    return new PendingTimer(
        partition,
        txn,
        id,
        atMicros,
        payloadZstd,
        encrypted,
        sealed,
        producerSub,
        tries,
        error,
        headers,
        runs);
  }

  /**
   * The message that the timer pushes.
   *
   * @param runs the due runs of a schedule; null for a one-shot timer
   */
  PushItem message(String queue, Slice payload, Schedule.Due runs, PayloadCipher cipher) {
    var stored = headers == null ? null : Slice.utf8(headers);
    // A tenant's own headers may look like an encryption envelope, around bytes that are no
    // headers.
    var opened = sealed ? cipher.opened(stored) : stored;
    return new PushItem(
        queue,
        partition,
        Slice.utf8(runs == null ? txn : txnOfRun(runs.plannedSeconds())),
        producerSub == null ? null : Slice.utf8(producerSub),
        payload,
        messageId,
        0,
        runs == null ? opened : MessageHeaders.prepended(headersOf(runs), opened));
  }

  private String txnOfRun(long plannedSeconds) {
    return txn + ":" + Schedule.instant(plannedSeconds);
  }

  private static SequencedMap<String, String> headersOf(Schedule.Due runs) {
    var own = new LinkedHashMap<String, String>();
    own.put("queen-scheduled-at", Schedule.instant(runs.plannedSeconds()));
    if (runs.missed() > 0) {
      own.put("queen-missed-runs", Long.toString(runs.missed()));
    }
    return own;
  }

  /** Adds the time and the ids of the next message, and a schedule's own fields. */
  ObjectNode describe(ObjectNode document, Timeline timeline) {
    document
        .put("deliverAt", Times.text(deliverAtMicros))
        .put("txn", schedule == null ? txn : txnOfRun(schedule.plannedSeconds()))
        .put("messageId", messageId.toString());
    if (schedule != null) {
      schedule.describe(document, timeline);
    }
    return document;
  }

  /** A timer as responses show it. Firing is atomic, so {@code claimed} is always false. */
  static ObjectNode document(Entry entry, Timeline timeline) {
    var timer = of(entry);
    var document =
        Json.object()
            .put("queue", entry.key().space())
            .put("timerKey", entry.key().key())
            .put("partition", timer.partition);
    timer
        .describe(document, timeline)
        .put("payloadZstd", timer.payloadZstd)
        .put("encrypted", timer.encrypted || timer.sealed)
        .put("producerSub", timer.producerSub)
        .put("attempts", timer.attempts)
        .put("lastError", timer.lastError)
        .put("claimed", false)
        .put("createdAt", Times.text(timeline.wallMicros(entry.createdAtMicros())))
        .put("updatedAt", Times.text(timeline.wallMicros(entry.updatedAtMicros())));
    if (timer.schedule == null && entry.updatedAtMicros() < timeline.steppedAtMicros()) {
      // A delay keeps its length through a step of the clock.
      document.put("deliverAt", Times.text(timeline.wallMicros(entry.dueOn(timeline))));
    }
    if (timer.headers != null) {
      document.set("headers", Json.mapper().readTree(timer.headers));
    }
    return entry.value() == null
        ? document
        : document.put("payload", Base64.getEncoder().encodeToString(entry.value()));
  }
}
