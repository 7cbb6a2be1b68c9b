package dev.queencell.client;

import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Key-value and timer operations that are attached to a transaction, and commit with it or not at
 * all. Not thread-safe.
 */
public final class Riders {
  /**
   * The result of a transaction with attached key-value and timer operations. After a rollback
   * these have no results. A required operation that was not applied has rolled back the acks too:
   * ack such a message separately, or it is redelivered.
   */
  public record Result(
      TransactionResult transaction, KeyValues.Outcome kv, List<Timers.Result> timers) {}

  private final List<Map<String, Object>> kv = new ArrayList<>();
  private final List<Map<String, Object>> timers = new ArrayList<>();

  public Riders add(KvOperation operation) {
    kv.add(operation.fields);
    return this;
  }

  public Riders add(TimerOperation operation) {
    timers.add(operation.fields);
    return this;
  }

  public boolean isEmpty() {
    return kv.isEmpty() && timers.isEmpty();
  }

  /** The body of a transaction, with the riders before its closing brace. */
  JsonBytes addTo(JsonBytes body) {
    var own = Json.bytes(Map.of("kv", kv, "timers", timers));
    return new JsonBytes(body.length() + own.length)
        .raw(body.buffer(), 0, body.length() - 1)
        .raw(',')
        .raw(own, 1, own.length - 1);
  }

  Result parse(byte[] response, int operations) {
    var transaction = TransactionResult.parse(response);
    var state = Json.read(response, KeyValues.Response.class);
    if (!transaction.committed() && state.kvReason() == null) {
      return new Result(transaction, new KeyValues.Outcome(List.of(), Optional.empty()), List.of());
    }
    var all = Json.read(response, Timers.Response.class).results();
    return new Result(
        transaction,
        state.outcome(operations, kv.size()),
        all.stream().skip((long) operations + kv.size()).toList());
  }
}
