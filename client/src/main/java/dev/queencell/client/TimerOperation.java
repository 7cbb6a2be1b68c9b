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
    return new TimerOperation(Map.of("op", "schedule", "queue", queue, "timerKey", key))
        .with("delayMs", delayMs)
        .with("payload", Base64.getEncoder().encodeToString(payload))
        .transactionId(UUID.randomUUID().toString());
  }

  public static TimerOperation cancel(String queue, String key) {
    return new TimerOperation(Map.of("op", "cancel", "queue", queue, "timerKey", key));
  }

  public TimerOperation partition(String name) {
    return with("partition", name);
  }

  /** The headers of the message. */
  public TimerOperation headers(Map<String, String> headers) {
    return with("headers", Map.copyOf(headers));
  }

  public TimerOperation transactionId(String id) {
    return with("txn", id);
  }

  private TimerOperation with(String name, Object value) {
    return new TimerOperation(Documents.with(fields, name, value));
  }

  Map<String, Object> fields() {
    return fields;
  }
}
