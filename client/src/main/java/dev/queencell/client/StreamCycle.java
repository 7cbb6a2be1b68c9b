package dev.queencell.client;

import dev.queencell.client.internal.json.Json;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One atomic step of a stream processor (a query) on one partition of its source queue: state
 * updates, pushes and an ack, which commit together or not at all. Not thread-safe.
 */
public final class StreamCycle {
  final Map<String, Object> fields = new LinkedHashMap<>();
  private final List<Object> state = new ArrayList<>();
  private final List<Object> pushes = new ArrayList<>();

  private record Ack(String transactionId, String leaseId, int count) {}

  public StreamCycle(String queryId, String partitionId) {
    fields.putAll(Map.of("query_id", queryId, "partition_id", partitionId));
    fields.put("state_ops", state);
    fields.put("push_items", pushes);
  }

  /** Stores one JSON value. */
  public StreamCycle put(String key, byte[] value) {
    state.add(Map.of("type", "upsert", "key", key, "value", value));
    return this;
  }

  public StreamCycle delete(String key) {
    state.add(Map.of("type", "delete", "key", key));
    return this;
  }

  /**
   * Pushes one JSON value to a sink.
   *
   * @param partition null takes {@code Default}
   */
  public StreamCycle push(String queue, @Nullable String partition, byte[] payload) {
    pushes.add(Json.with(Map.of("queue", queue, "payload", payload), "partition", partition));
    return this;
  }

  /**
   * Completes the whole leased batch of the partition. The cycle fails when the lease has ended.
   */
  public StreamCycle complete(List<PoppedMessage> batch) {
    return ack(batch, true);
  }

  /** Completes the first messages of the leased batch, and keeps the lease on the rest. */
  public StreamCycle completeFirst(List<PoppedMessage> first) {
    return ack(first, false);
  }

  private StreamCycle ack(List<PoppedMessage> messages, boolean release) {
    var last = messages.getLast();
    fields.put("ack", new Ack(last.transactionId(), last.leaseId(), messages.size()));
    fields.put("release_lease", release);
    if (!last.group().isEmpty()) {
      fields.put("consumer_group", last.group());
    }
    return this;
  }
}
