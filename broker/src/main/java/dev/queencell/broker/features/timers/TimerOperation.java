package dev.queencell.broker.features.timers;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.HttpProblem;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** One parsed operation of a request to the timers API: setting a timer or cancelling one. */
sealed interface TimerOperation {
  int KEY_BYTES_MAX = 512;
  int TXN_BYTES_MAX = 1_024;
  long HORIZON_MS = 90L * 24 * 3_600_000;

  /**
   * Fields that the broker sets itself, and spellings that a client might wrongly expect to work.
   */
  Set<String> REFUSED =
      Set.of(
          "producerSub",
          "producer_sub",
          "messageId",
          "message_id",
          "deliverAt",
          "deliver_at",
          "delaySeconds",
          "attempts",
          "claimed",
          "claimToken",
          "claimedUntil");

  /**
   * Includes harmless fields of a schedule operation, for clients that send all operations in one
   * shape. {@code partition} is left out: it would look like a filter, and a cancel has none.
   */
  List<String> CANCEL_FIELDS =
      List.of("op", "queue", "timerKey", "txn", "delayMs", "payload", "payloadZstd", "encrypted");

  EntryKey key();

  /**
   * Cancels a pending timer.
   *
   * @param txn is echoed when there is no such timer; null for none
   */
  record Cancel(EntryKey key, String txn) implements TimerOperation {}

  /**
   * Creates a timer, or replaces the pending one with the same key.
   *
   * @param rule null for a timer that fires once
   */
  record Put(
      EntryKey key,
      String partition,
      long delayMs,
      String txn,
      byte[] payload,
      boolean payloadZstd,
      boolean encrypted,
      Slice headers,
      ScheduleRule rule)
      implements TimerOperation {
    int contentBytes() {
      return payload.length + (headers == null ? 0 : headers.length());
    }
  }

  /** Reads and checks an operation. */
  static TimerOperation read(UUID tenant, Fields fields) {
    refuseOwnFields(fields);
    var op = fields.text("op", Limits.NAME_BYTES_MAX);
    return switch (op) {
      case "cancel" ->
          new Cancel(
              keyOf(tenant, fields.only(CANCEL_FIELDS)), fields.textOr(null, "txn", TXN_BYTES_MAX));
      case "schedule", "reschedule" -> put(keyOf(tenant, fields), fields);
      default ->
          throw fields.wrong(
              "op", "is '%s'; expected schedule, reschedule or cancel".formatted(op));
    };
  }

  private static Put put(EntryKey key, Fields fields) {
    var rule = ScheduleRule.read(fields);
    return new Put(
        key,
        fields.has("partition") ? fields.name("partition") : PushItem.DEFAULT_PARTITION,
        delayMs(rule == null ? fields.require("delayMs") : fields),
        rule == null || fields.has("txn") ? fields.text("txn", TXN_BYTES_MAX) : key.key(),
        payload(fields),
        fields.flagOr(false, "payloadZstd"),
        fields.flagOr(false, "encrypted"),
        fields.headers(),
        rule);
  }

  static void refuseOwnFields(Fields fields) {
    for (var name : fields.withoutTenant().names()) {
      if (name.startsWith("_") || REFUSED.contains(name)) {
        throw fields.wrong(
            Utf8.storable(name, Limits.NAME_BYTES_MAX),
            "is not an accepted field; a timer has op, queue, timerKey, delayMs or cron, txn and"
                + " a payload in base64");
      }
    }
  }

  static EntryKey keyOf(UUID tenant, Fields fields) {
    return new EntryKey(
        tenant, EntryKey.Kind.TIMER, fields.name("queue"), fields.text("timerKey", KEY_BYTES_MAX));
  }

  private static long delayMs(Fields fields) {
    long delayMs = fields.clampedOr(0, "delayMs", -HORIZON_MS, Long.MAX_VALUE);
    if (delayMs > HORIZON_MS) {
      var place = fields.place("delayMs");
      var text = "%s is %d; the limit is %d ms (90 days)".formatted(place, delayMs, HORIZON_MS);
      throw new Refusal(new HttpProblem(403, text, "timer_horizon_exceeded").about(place));
    }
    return delayMs;
  }

  private static byte[] payload(Fields fields) {
    byte[] payload;
    try {
      payload =
          Base64.getDecoder()
              .decode(fields.require("payload").textOr("", "payload", Integer.MAX_VALUE));
    } catch (IllegalArgumentException e) {
      throw fields.wrong("payload", "must be standard base64");
    }
    if (payload.length > PendingTimer.PAYLOAD_BYTES_MAX) {
      throw Refusal.tooLarge(
          fields.place("payload"), payload.length, PendingTimer.PAYLOAD_BYTES_MAX);
    }
    return payload;
  }
}
