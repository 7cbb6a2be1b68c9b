package dev.queencell.broker.features.streams;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.StreamAck;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import dev.queencell.platform.HttpProblem;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * One step (cycle) of a client's stream processor: commits its state changes, its output messages
 * and the acknowledgement of its input atomically. A step that acknowledges input is applied only
 * if the lease is still held, so each message is processed exactly once. The same holds for a step
 * that releases a {@link Claim}.
 */
final class Cycle implements TransactionParticipant {
  private final CycleBody body;
  private final StateAddress address;
  private final EntryKey queryKey;

  /** The partition's queue; null when the tenant has no such partition. */
  private String queue;

  private String error;

  /** Why the queue allows no cycle at all; null when it does. */
  private String misuse;

  private StreamAck.Done acked;

  /** The sum of the outputs for each partition and status. */
  private final Map<Output, Output> sinks =
      new TreeMap<>(
          Comparator.comparing(Output::queue)
              .thenComparing(Output::partition)
              .thenComparing(Output::status));

  /**
   * The messages that a stream's step pushed to one partition with one status; the proxy meters
   * their count.
   */
  record Output(String queue, String partition, String status, int count, long baseOffset) {
    Output plus(Output later) {
      return new Output(queue, partition, status, count + later.count, baseOffset);
    }
  }

  Cycle(CycleBody body) {
    this.body = body;
    this.address = body.address();
    this.queryKey = StreamQuery.keyOf(address.tenant(), address.queryId());
  }

  @Override
  public boolean grows() {
    return !body.pushes().isEmpty() || body.changes().stream().anyMatch(one -> one.value() != null);
  }

  @Override
  public boolean needsQuota(ParticipantContext context) {
    return !body.pushes().isEmpty();
  }

  @Override
  public boolean completesLeased(ParticipantContext context) {
    var ack = body.ack();
    return ack != null && ack.completed() && ack.count() > 0 && !context.releasesClaim(ack);
  }

  @Override
  public List<EntryKey> keys() {
    return Stream.concat(Stream.of(queryKey), body.changes().stream().map(CycleBody.Change::key))
        .toList();
  }

  @Override
  public void partitions(BiConsumer<String, String> named, Consumer<PartitionId> numbered) {
    numbered.accept(address.partitionId());
    body.pushes().forEach(item -> named.accept(item.queue(), item.partition()));
  }

  @Override
  public long bytes() {
    return Stream.concat(
            body.changes().stream().map(CycleBody.Change::value),
            body.pushes().stream().map(PushItem::payload))
        .filter(Objects::nonNull)
        .mapToLong(Slice::length)
        .sum();
  }

  @Override
  public List<Destination> destinations() {
    return Destination.of(body.pushes());
  }

  @Override
  public boolean isReady(ParticipantContext context) {
    queue = context.queueOf(address.partitionId());
    return queue == null
        || (context.areKnown(body.pushes()) && (body.ack() == null || context.isReady(body.ack())));
  }

  @Override
  public boolean decide(ParticipantContext context) {
    misuse = queue == null ? null : context.cycleRefusal(queue, body.ack());
    error = body.problem() == null ? refusal(context) : body.problem();
    if (error != null || misuse != null) {
      return false;
    }
    context.requireCapacity(List.of(), body.pushes());
    return true;
  }

  private String refusal(ParticipantContext context) {
    if (queue == null) {
      return "partition not found";
    }
    if (StreamQuery.ofOpen(context.entry(queryKey)) == null) {
      return StreamQuery.NOT_FOUND;
    }
    if (body.pushes().stream().map(PushItem::queue).anyMatch(context::isPaused)) {
      return PushOutcome.QUEUE_PAUSED.text();
    }
    var queues = Stream.concat(Stream.of(queue), body.pushes().stream().map(PushItem::queue));
    return queues
        .map(context::refusal)
        .filter(Objects::nonNull)
        .findFirst()
        .orElseGet(() -> body.ack() == null ? null : context.refusal(body.ack()));
  }

  @Override
  public void apply(ParticipantContext context) {
    boolean seals = context.isEncrypted(queue);
    for (var change : body.changes()) {
      if (change.value() == null) {
        context.remove(change.key());
      } else {
        var value = seals ? context.sealed(change.value()) : change.value().toBytes();
        context.put(change.key(), change.ripeAtMicros(), "", value);
      }
    }
    sinks.clear();

    for (var item : body.pushes()) {
      if (seals) {
        context.createEncrypted(item.queue());
      }
      long original = context.originalOffset(item);
      long offset = original < 0 ? context.append(item) : original;
      var status = original < 0 ? "queued" : "duplicate";
      var output = new Output(item.queue(), item.partition(), status, 1, offset);
      sinks.merge(output, output, Output::plus);
    }
    acked = body.ack() == null ? null : context.acknowledge(body.ack());
  }

  /** The response, after the cycle was applied or refused. */
  Document document() {
    if (misuse != null) {
      throw HttpProblem.badRequest(misuse);
    }
    var document =
        Document.of("success", error == null)
            .put("query_id", address.queryId())
            .put("partition_id", address.partitionUuid())
            .put("queueName", queue)
            .put("state_ops_applied", error == null ? body.changes().size() : 0)
            .put("ack_result", error == null && acked != null ? ackResult() : null)
            .put("push_results", error == null ? sinks.values() : List.of());
    return error == null ? document : document.put("error", error);
  }

  private Document ackResult() {
    return Document.success()
        .put("count", acked.count())
        .put("lease_released", acked.leaseReleased())
        .put("dlq", false);
  }
}
