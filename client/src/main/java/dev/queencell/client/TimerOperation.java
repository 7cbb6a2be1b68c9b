package dev.queencell.client;

import java.util.Base64;
import java.util.Map;
import java.util.UUID;

/** Schedules or cancels the timer that a queue and a key name. Immutable. */
public final class TimerOperation {
  private final Map<String, Object> fields;

  private TimerOperation(Map<String, Object> fields) {
    this.fields = fields;
  }

  /**
   * Schedules a message with a new transaction id, in place of a pending timer of the same key.
   *
   * @param payload holds one JSON value
   */
  public static TimerOperation schedule(String queue, String key, long delayMs, byte[] payload) {
    var encoded = Base64.getEncoder().encodeToString(payload);
    return new TimerOperation(
            Map.of(
                "op",
                "schedule",
                "queue",
                queue,
                "timerKey",
                key,
                "delayMs",
                delayMs,
                "payload",
                encoded))
        .transactionId(UUID.randomUUID().toString());
  }

  public static TimerOperation cancel(String queue, String key) {
    return new TimerOperation(Map.of("op", "cancel", "queue", queue, "timerKey", key));
  }

  public TimerOperation partition(String name) {
    return new TimerOperation(Documents.with(fields, "partition", name));
  }

  public TimerOperation transactionId(String id) {
    return new TimerOperation(Documents.with(fields, "txn", id));
  }

  Map<String, Object> fields() {
    return fields;
  }
}
