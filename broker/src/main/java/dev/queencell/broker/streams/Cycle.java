package dev.queencell.broker.streams;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.writer.AckByCount;
import dev.queencell.broker.writer.Partition;
import dev.queencell.broker.writer.Rider;
import dev.queencell.broker.writer.RiderMessages;
import dev.queencell.broker.writer.Writer;
import dev.queencell.broker.writer.WriterWork;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * One step of a stream: state, output and acknowledgement in one commit. Without the live lease
 * nothing happens, so that each message counts exactly once.
 */
final class Cycle implements Rider {
  private final CycleBody body;
  private final StateAddress address;
  private final EntryKey queryKey;

  private Partition partition;
  private String error;
  private AckByCount.Done acked;

  /** The output for each partition and status. */
  private final Map<Sink, Output> sinks =
      new TreeMap<>(
          Comparator.comparing(Sink::queue)
              .thenComparing(Sink::partition)
              .thenComparing(Sink::status));

  private record Sink(String queue, String partition, String status) {}

  /** The messages of a sink; the proxy meters their count. */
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
  public List<EntryKey> keys() {
    return Stream.concat(Stream.of(queryKey), body.changes().stream().map(CycleBody.Change::key))
        .toList();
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
  public boolean isReady(Writer writer, WriterWork<?> waiter) {
    partition = address.partition(writer);
    return partition == null
        || (messages(writer).areKnown(body.pushes(), waiter)
            && (body.ack() == null || body.ack().isReady(writer, partition, waiter)));
  }

  @Override
  public boolean decide(Writer writer) {
    error = body.problem() == null ? refusal(writer) : body.problem();
    return error == null;
  }

  private String refusal(Writer writer) {
    if (partition == null) {
      return "partition not found";
    }
    var query = writer.entries.get(queryKey);
    if (query == null || StreamQuery.of(query).configHash() == null) {
      return "query not found; register it first";
    }
    if (body.pushes().stream().map(PushItem::queue).anyMatch(messages(writer)::isPaused)) {
      return PushOutcome.QUEUE_PAUSED;
    }
    var queues =
        Stream.concat(
            Stream.of(partition.queue.key.name()), body.pushes().stream().map(PushItem::queue));
    return queues
        .map(messages(writer)::refusal)
        .filter(Objects::nonNull)
        .findFirst()
        .orElseGet(() -> body.ack() == null ? null : body.ack().refusal(writer, partition));
  }

  @Override
  public void apply(Writer writer) {
    boolean seals = partition.queue.options.encryptionEnabled();
    for (var change : body.changes()) {
      if (change.value() == null) {
        writer.entries.remove(change.key());
      } else {
        var value =
            seals
                ? writer.commit.sealing.sealedIfPossible(change.value())
                : change.value().toBytes();
        writer.entries.put(change.key(), change.ripeAtMicros(), "", value);
      }
    }
    sinks.clear();
    var messages = messages(writer);
    for (var item : body.pushes()) {
      if (seals) {
        messages.createEncrypted(item.queue());
      }
      long original = messages.originalOffset(item);
      long offset = original < 0 ? messages.append(item) : original;
      var sink = new Sink(item.queue(), item.partition(), original < 0 ? "queued" : "duplicate");
      sinks.merge(
          sink, new Output(sink.queue, sink.partition, sink.status, 1, offset), Output::plus);
    }
    acked = body.ack() == null ? null : body.ack().apply(writer, partition);
  }

  private RiderMessages messages(Writer writer) {
    return new RiderMessages(writer, address.tenant());
  }

  /** The answer, after the cycle was applied or refused. */
  Document document() {
    var document =
        Document.of("success", error == null)
            .put("query_id", address.queryId())
            .put("partition_id", address.partitionUuid())
            .put("queueName", partition == null ? null : partition.queue.key.name())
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
