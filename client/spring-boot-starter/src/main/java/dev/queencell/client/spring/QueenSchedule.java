package dev.queencell.client.spring;

import dev.queencell.client.Cron;
import dev.queencell.client.TimerOperation;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A cron schedule for pushing a message, which the application declares as a bean. Every instance
 * sets it at its start, after the {@link QueenQueue} beans, which needs an API key with the scope
 * {@code produce}. An unchanged expression keeps its next time, so a deployment neither doubles nor
 * skips a run. A refusal stops the start. A schedule whose bean is removed keeps running until
 * somebody cancels it.
 *
 * <p>At most one bean may name the same queue and key.
 *
 * @param key names the schedule within its queue
 * @param payload of each run's message; goes through the {@link PayloadCodecs}
 * @param partition null takes the partition {@code Default}
 */
public record QueenSchedule(
    String queue,
    String key,
    Cron cron,
    Object payload,
    @Nullable String partition,
    Map<String, String> headers) {
  public QueenSchedule {
    Objects.requireNonNull(queue, "queue");
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(cron, "cron");
    Objects.requireNonNull(payload, "payload");
    headers = Map.copyOf(headers);
  }

  /** A schedule for the partition {@code Default}, without headers. */
  public QueenSchedule(String queue, String key, Cron cron, Object payload) {
    this(queue, key, cron, payload, null, Map.of());
  }

  public QueenSchedule partition(@Nullable String name) {
    return new QueenSchedule(queue, key, cron, payload, name, headers);
  }

  public QueenSchedule headers(Map<String, String> all) {
    return new QueenSchedule(queue, key, cron, payload, partition, all);
  }

  TimerOperation operation(PayloadCodecs codecs) throws IOException {
    var json = codecs.of(payload.getClass()).encode(payload);
    return TimerOperation.schedule(queue, key, cron, json).partition(partition).headers(headers);
  }
}
