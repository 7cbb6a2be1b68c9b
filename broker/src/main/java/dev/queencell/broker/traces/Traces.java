package dev.queencell.broker.traces;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.store.Rows.TraceRow;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.writer.Writer;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Notes that clients keep on their messages. They are found by message and by name, outlive both
 * the message and its queue, and are read by the tenant that wrote them only; when their queue is
 * deleted, they can be found by message only. Thread-safe.
 *
 * <p>Writes traces with the shared commit and reads them beside the writer.
 */
public final class Traces {
  private static final Statements SQL = Statements.beside(Traces.class);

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

  /** A stored trace. */
  record Trace(
      UUID id,
      UUID partitionId,
      String transactionId,
      String group,
      String eventType,
      String data,
      List<String> names,
      long createdAtMicros) {
    private static Trace of(ResultSet row) throws SQLException {
      return new Trace(
          row.getObject("id", UUID.class),
          row.getObject("partition_id", UUID.class),
          Slice.of(row.getBytes("transaction_id")).text(),
          row.getString("consumer_group"),
          row.getString("event_type"),
          row.getString("data"),
          List.of((String[]) row.getArray("names").getArray()),
          row.getLong("created_at_micros"));
    }
  }

  /** The names of a trace's queue and partition; null where they are gone. */
  record Origin(String queue, String partition) {
    static final Origin GONE = new Origin(null, null);
  }

  /**
   * A part of a list.
   *
   * @param total how long the whole list is
   */
  record Page<T>(List<T> rows, long total) {}

  /** A name with what was traced under it. */
  record Name(String name, long traces, long messages, long lastMicros) {}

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
    var place = PartitionId.of(trace.partitionId());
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
    return calls.read(
        SQL,
        tx ->
            tx.list(
                "read_traces",
                Trace::of,
                tenant,
                partitionId,
                key(transactionId),
                transactionId.toBytes(),
                OF_MESSAGE_MAX));
  }

  /** The traces under a name, newest first. */
  Page<Trace> byName(UUID tenant, String name, int limit, int offset) {
    return calls.read(
        SQL,
        tx ->
            new Page<>(
                tx.list("read_traces_by_name", Trace::of, tenant, name, limit, offset),
                tx.number("count_traces_by_name", tenant, name)));
  }

  /** The names in use, the most recently used first. */
  Page<Name> names(UUID tenant, int limit, int offset) {
    return calls.read(
        SQL,
        tx ->
            new Page<>(
                tx.list("read_trace_names", Name.class, tenant, limit, offset),
                tx.number("count_trace_names", tenant)));
  }

  /** Where some traces were taken, for the partitions that still exist. */
  Map<PartitionId, Origin> origins(UUID tenant, List<Trace> traces) {
    var ids =
        traces.stream()
            .mapToLong(trace -> PartitionId.of(trace.partitionId()).partition())
            .toArray();
    Tx.Row<Map.Entry<PartitionId, Origin>> origin =
        row ->
            Map.entry(
                new PartitionId(row.getLong("queue_id"), row.getLong("id")),
                new Origin(row.getString("queue_name"), row.getString("partition_name")));
    return calls.read(SQL, tx -> tx.list("read_places", origin, ids, tenant)).stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }
}
