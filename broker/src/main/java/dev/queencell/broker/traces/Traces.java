package dev.queencell.broker.traces;

import dev.queencell.broker.engine.History;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.Page;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.writer.HistoryCalls;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Notes that clients keep on their messages. They are found by message and by name, outlive both
 * the message and its queue, and are read by the tenant that wrote them only; when their queue is
 * deleted, they can be found by message only. They go when their retention ends, or with their
 * tenant. Thread-safe.
 *
 * <p>Writes traces with the shared commit and reads them beside the writer.
 */
public record Traces(WriterCalls calls) {
  private static final Statements SQL = Statements.beside(Traces.class);
  static final int DATA_BYTES_MAX = 256 * 1024;
  static final int NAMES_MAX = 32;

  /** Traces of one message that are read at most. */
  static final int OF_MESSAGE_MAX = 1_000;

  /** Queen MQ's API shows this worker id with every trace; there are no workers to tell apart. */
  private static final String WORKER_ID = "seg-rust";

  /**
   * Keeps a trace; returns its id after the commit.
   *
   * @param owned whether the partition must be there and the tenant's; empty when it is not
   */
  public Optional<UUID> record(UUID tenant, TraceBody trace, boolean owned) {
    if (PartitionId.parse(trace.partitionId()) == null) {
      return Optional.empty();
    }
    var note =
        new History.Trace(
            UUID.fromString(trace.partitionId()),
            trace.transactionId(),
            trace.group(),
            trace.eventType(),
            trace.data(),
            trace.names());
    return new HistoryCalls(calls).record(tenant, note, owned);
  }

  private static UUID key(Slice transactionId) {
    var key = TransactionKey.of(transactionId);
    return new UUID(key.high(), key.low());
  }

  /** The traces of a message, oldest first, up to the one that passes {@code bytesMax}. */
  Document ofMessage(
      UUID tenant, String partitionId, Slice transactionId, int offset, long bytesMax) {
    if (PartitionId.parse(partitionId) == null) {
      return document(List.of());
    }
    var partition = UUID.fromString(partitionId);
    var key = key(transactionId);
    var id = transactionId.toBytes();
    Tx.Row<Found> row = found -> new Found(trace(found), found.getInt("found"));
    return document(
        calls.read(
            SQL,
            tx ->
                tx.list(
                    "read_traces",
                    row,
                    tenant,
                    partition,
                    key,
                    id,
                    OF_MESSAGE_MAX,
                    offset,
                    bytesMax)));
  }

  /** A trace of a page, which has {@code all} traces unless it ends at its bytes. */
  private record Found(Document trace, int all) {}

  private static Document document(List<Found> page) {
    boolean complete = page.isEmpty() || page.getFirst().all == page.size();
    return new Document()
        .rows("traces", page, Found::trace)
        .putUnlessNull("complete", complete ? null : false);
  }

  /** The traces under a name, newest first, up to the one that passes {@code bytesMax}. */
  Document byName(UUID tenant, String name, Page page, long bytesMax) {
    return calls.read(SQL, tx -> byName(tx, tenant, name, page, bytesMax));
  }

  private static Document byName(Tx tx, UUID tenant, String name, Page page, long bytesMax)
      throws SQLException {
    var traces =
        tx.list(
            "read_traces_by_name",
            Addressed::of,
            tenant,
            name,
            page.limit(),
            page.offset(),
            bytesMax);
    var ids = traces.stream().mapToLong(trace -> trace.partition.partition()).toArray();
    for (var origin : tx.list("read_places", Origin.class, ids, tenant)) {
      traces.forEach(trace -> trace.nameIfAt(origin));
    }
    return document(traces.stream().map(trace -> new Found(trace.document, trace.all)).toList())
        .put("total", tx.number("count_traces_by_name", tenant, name))
        .put("pagination", page);
  }

  /** A partition that still exists. */
  record Origin(long id, long queueId, String queueName, String partitionName) {}

  /** A trace with its message's address; the names stay null where the partition is gone. */
  private record Addressed(PartitionId partition, Document document, int all) {
    static Addressed of(ResultSet row) throws SQLException {
      var partition = row.getObject("partition_id", UUID.class);
      return new Addressed(
          PartitionId.of(partition),
          trace(row)
              .put("transaction_id", Slice.of(row.getBytes("transaction_id")).text())
              .put("partition_id", partition)
              .put("queue_name", null)
              .put("partition_name", null)
              .put("message_payload", null),
          row.getInt("found"));
    }

    void nameIfAt(Origin origin) {
      if (partition.queue() == origin.queueId && partition.partition() == origin.id) {
        document.put("queue_name", origin.queueName).put("partition_name", origin.partitionName);
      }
    }
  }

  /** The names in use, the most recently used first. */
  Document names(UUID tenant, Page page) {
    var names =
        calls.read(
            SQL,
            tx -> tx.list("read_trace_names", Traces::name, tenant, page.limit(), page.offset()));
    long total = calls.read(SQL, tx -> tx.number("count_trace_names", tenant));
    return Document.of("trace_names", names).put("total", total).put("pagination", page);
  }

  /** A trace as reads show it: in snake_case, as in Queen MQ. */
  private static Document trace(ResultSet row) throws SQLException {
    return Document.of("id", row.getString("id"))
        .put("event_type", row.getString("event_type"))
        .put("data", Slice.utf8(row.getString("data")))
        .put("consumer_group", row.getString("consumer_group"))
        .put("worker_id", WORKER_ID)
        .put("created_at", Times.instant(row.getLong("created_at_micros")))
        .put("trace_names", List.of((String[]) row.getArray("names").getArray()));
  }

  private static Document name(ResultSet row) throws SQLException {
    return Document.of("trace_name", row.getString("name"))
        .put("trace_count", row.getLong("traces"))
        .put("message_count", row.getLong("messages"))
        .put("last_seen", Times.instant(row.getLong("last_micros")));
  }
}
