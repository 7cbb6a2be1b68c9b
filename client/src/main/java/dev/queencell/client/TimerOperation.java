package dev.queencell.client;

import dev.queencell.client.internal.http.TraceContext;
import dev.queencell.client.internal.json.Json;
import java.util.Base64;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An operation that sets or cancels a timer or a schedule, which is identified by its queue and
 * key. Immutable.
 */
public final class TimerOperation {
  final Map<String, Object> fields;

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

  /**
   * Schedules a recurring message, in place of a timer or schedule of the same key. A schedule
   * whose expression and zone are unchanged keeps its next time, so every start of a program may
   * send this.
   *
   * @param payload holds one JSON value
   */
  public static TimerOperation schedule(String queue, String key, Cron cron, byte[] payload) {
    return new TimerOperation(cron.fields)
        .with("op", "schedule")
        .with("queue", queue)
        .with("timerKey", key)
        .with("payload", Base64.getEncoder().encodeToString(payload));
  }

  public static TimerOperation cancel(String queue, String key) {
    return new TimerOperation(Map.of("op", "cancel", "queue", queue, "timerKey", key));
  }

  public TimerOperation partition(@Nullable String name) {
    return with("partition", name);
  }

  /**
   * The headers of the message. A timer in a transaction carries a trace only if they have {@code
   * traceparent}.
   */
  public TimerOperation headers(Map<String, String> headers) {
    return with("headers", Map.copyOf(headers));
  }

  /** The message's transaction id. Each run of a schedule adds a colon and its planned instant. */
  public TimerOperation transactionId(@Nullable String id) {
    return with("txn", id);
  }

  private TimerOperation with(String name, Object value) {
    return new TimerOperation(Json.with(fields, name, value));
  }

  boolean hasCron() {
    return fields.containsKey("cron");
  }

  /** Whether this sets a timer that fires once. */
  boolean isOneOff() {
    return fields.containsKey("delayMs");
  }

  /** Adds the trace context to a timer. The runs of a schedule belong to no caller's trace. */
  TimerOperation traced(Map<String, String> context) {
    return isOneOff()
        ? with(TraceContext.PARENT, context.get(TraceContext.PARENT))
            .with(TraceContext.STATE, context.get(TraceContext.STATE))
        : this;
  }
}
