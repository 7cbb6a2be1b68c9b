package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.json.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The client for stream queries: named stream processors that read a source queue, and keep state
 * at the broker for each of its partitions. Each step ({@link StreamCycle}) commits atomically, so
 * processing is exactly-once. Thread-safe.
 */
public final class Streams {
  private static final String PATH = "/streams/v1/";

  /** One entry of a stream query's state: a key with its value as JSON text. */
  public record Row(String key, byte[] value) {}

  private record State(List<Row> rows) {}

  private final Requests requests;

  Streams(Requests requests) {
    this.requests = requests;
  }

  /**
   * Registers a query, or finds it by its name, and returns its id.
   *
   * @param sinkQueue null for none
   * @param configHash names the query's logic; another one than before is a {@link
   *     QueenStatusException} with status 409
   * @param reset accepts another hash, and drops the query's state
   */
  public String register(
      String name,
      String sourceQueue,
      @Nullable String sinkQueue,
      String configHash,
      boolean reset) {
    var request = Json.MAPPER.createObjectNode().put("name", name).put("source_queue", sourceQueue);
    request.put("config_hash", configHash).put("reset", reset);
    if (sinkQueue != null) {
      request.put("sink_queue", sinkQueue);
    }
    return requests.post(PATH + "queries", request, JsonNode.class).path("query_id").asString("");
  }

  /** The state of a partition by key; an empty list of keys selects all. */
  public List<Row> state(String queryId, String partitionId, List<String> keys) {
    return rows(partition(queryId, partitionId).putPOJO("keys", keys));
  }

  /**
   * The rows under a prefix whose value has a number {@code windowEnd} of at most {@code endMs}.
   */
  public List<Row> ripe(String queryId, String partitionId, String keyPrefix, long endMs) {
    var request = partition(queryId, partitionId);
    return rows(request.put("key_prefix", keyPrefix).put("ripe_at_or_before", endMs));
  }

  private static ObjectNode partition(String queryId, String partitionId) {
    return Json.MAPPER.createObjectNode().put("query_id", queryId).put("partition_id", partitionId);
  }

  private List<Row> rows(Object request) {
    return requests.post(PATH + "state/get", request, State.class).rows();
  }

  /** Commits a cycle. A rollback is in the result, not thrown. */
  public TransactionResult commit(StreamCycle cycle) {
    return requests.post(PATH + "cycle", cycle.fields, TransactionResult::parse);
  }

  /** Deletes a query with its state; false when there was none. */
  public boolean delete(String name) {
    return requests.delete(PATH + "queries/" + Requests.encode(name));
  }
}
