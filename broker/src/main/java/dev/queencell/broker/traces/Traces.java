package dev.queencell.broker.traces;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.store.Rows.TraceRow;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.traces.TraceReader.Place;
import dev.queencell.broker.traces.TraceReader.StoredTrace;
import dev.queencell.broker.writer.Writer;
import dev.queencell.broker.writer.WriterCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Notes that clients keep on their messages. They are found by message and by name, outlive both
 * the message and its queue, and are read by the tenant that wrote them only; when their queue is
 * deleted, they can be found by message only. Thread-safe.
 *
 * <p>Writes traces with the shared commit and reads them beside the writer.
 */
public final class Traces {
  static final int DATA_BYTES_MAX = 256 * 1024;

  static final int NAMES_MAX = 32;

  /** Traces of one message that are read at most. */
  static final int OF_MESSAGE_MAX = 1_000;

  /**
   * A trace to keep; texts are storable and within the limits.
   *
   * @param transactionId UTF-8
   * @param data JSON text
   */
  public record NewTrace(
      UUID partitionId,
      Slice transactionId,
      String group,
      String eventType,
      String data,
      List<String> names) {}

  /**
   * A trace.
   *
   * @param queue null when it is gone, or was not looked up; so is {@code partition}
   */
  record Trace(
      UUID id,
      UUID partitionId,
      String transactionId,
      String group,
      String eventType,
      String data,
      List<String> names,
      long createdAtMicros,
      String queue,
      String partition) {}

  /** A name with what was traced under it. */
  record Name(String name, long traces, long messages, long lastMicros) {}

  /**
   * A part of a list.
   *
   * @param total how long the whole list is
   */
  record Page<T>(List<T> rows, long total) {}

  private final WriterCalls calls;

  public Traces(WriterCalls calls) {
    this.calls = calls;
  }

  /**
   * Keeps a trace; returns its id after the commit.
   *
   * @param owned whether the partition must be there and the tenant's; empty when it is not
   */
  public Optional<UUID> record(UUID tenant, NewTrace trace, boolean owned) {
    var term = calls.term();
    var place = PartitionId.parse(trace.partitionId().toString());
    var queue = term.queues.find(place.queue());
    boolean known = queue != null && queue.key.tenant().equals(tenant);
    if (owned && !known) {
      return Optional.empty();
    }
    return WriterCalls.joined(
        term.ask(
            tenant,
            writer ->
                owned && !queue.partitionsById.containsKey(place.partition())
                    ? Optional.empty()
                    : Optional.of(write(writer, tenant, trace, known ? queue.id : 0))));
  }

  private static UUID write(Writer writer, UUID tenant, NewTrace trace, long queueId) {
    var id = writer.commit.mint();
    writer
        .commit
        .rows()
        .trace(
            new TraceRow(
                id,
                tenant,
                queueId,
                trace.partitionId(),
                key(trace.transactionId()),
                trace.transactionId().toBytes(),
                trace.group(),
                trace.eventType(),
                trace.data(),
                trace.names(),
                writer.commit.createdAtMicros()));
    return id;
  }

  private static UUID key(Slice transactionId) {
    var key = TransactionKey.of(transactionId);
    return new UUID(key.high(), key.low());
  }

  /** The traces of a message, oldest first. */
  List<Trace> ofMessage(UUID tenant, UUID partitionId, Slice transactionId) {
    calls.term();
    var stored =
        calls.read(
            session ->
                new TraceReader(session)
                    .ofMessage(
                        tenant,
                        partitionId,
                        key(transactionId),
                        transactionId.toBytes(),
                        OF_MESSAGE_MAX));
    return traces(stored, Map.of());
  }

  /** The traces under a name, newest first. */
  Page<Trace> byName(UUID tenant, String name, int limit, int offset) {
    calls.term();
    return calls.read(
        session -> {
          var reader = new TraceReader(session);
          var stored = reader.byName(tenant, name, limit, offset);
          var ids =
              stored.stream()
                  .map(trace -> PartitionId.parse(trace.partitionId().toString()).partition())
                  .distinct()
                  .toList();
          var places = ids.isEmpty() ? Map.<Long, Place>of() : reader.places(tenant, ids);
          return new Page<>(traces(stored, places), reader.countByName(tenant, name));
        });
  }

  /** The names in use, the most recently used first. */
  Page<Name> names(UUID tenant, int limit, int offset) {
    calls.term();
    return calls.read(
        session -> {
          var reader = new TraceReader(session);
          var names =
              reader.names(tenant, limit, offset).stream()
                  .map(n -> new Name(n.name(), n.traces(), n.messages(), n.lastMicros()))
                  .toList();
          return new Page<>(names, reader.countNames(tenant));
        });
  }

  private static List<Trace> traces(List<StoredTrace> stored, Map<Long, Place> places) {
    var traces = new ArrayList<Trace>(stored.size());
    for (var row : stored) {
      var id = PartitionId.parse(row.partitionId().toString());
      var place = places.get(id.partition());
      boolean there = place != null && place.queueId() == id.queue();
      traces.add(
          new Trace(
              row.id(),
              row.partitionId(),
              Slice.of(row.transactionId()).text(),
              row.group(),
              row.eventType(),
              row.data(),
              row.names(),
              row.createdAtMicros(),
              there ? place.queue() : null,
              there ? place.partition() : null));
    }
    return traces;
  }
}
