package dev.queencell.broker.features.traces;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Page;
import dev.queencell.broker.api.http.RowsById;
import dev.queencell.broker.api.http.StoredPage;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.HistoryCalls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/**
 * The HTTP routes under {@code /api/v1/traces}, which record and read traces: events that clients
 * attach to their messages. A trace is found by its message or by the names that the client
 * labelled it with, and only by the tenant that wrote it. It outlives both the message and its
 * queue, but after the queue's deletion it can be found by message only. Traces are deleted when
 * their retention ends, or with their tenant. Thread-safe.
 *
 * <p>Traces are written with the broker's other changes (group commit), and read directly from the
 * database.
 */
public record TraceRoutes(WriterCalls calls, Tenancy tenancy) implements Feature {
  private static final Statements SQL = Statements.beside(TraceRoutes.class);
  private static final int BY_NAME_DEFAULT = 100;
  private static final int NAMES_DEFAULT = 50;
  static final int DATA_BYTES_MAX = 256 * 1024;
  static final int NAMES_MAX = 32;

  /** The most traces of one message that a request reads. */
  static final int OF_MESSAGE_MAX = 1_000;

  /** Queen MQ's API shows this worker id with every trace; there are no workers to tell apart. */
  private static final String WORKER_ID = "seg-rust";

  @Override
  public void register(ApiRoutes routes) {
    routes.post("/api/v1/traces", this::record);
    // Routes are tried in order: the static ones win over the address.
    routes.get("/api/v1/traces/names", this::names);
    routes.get("/api/v1/traces/by-name/{traceName}", this::byName);
    routes.get("/api/v1/traces/{partitionId}/{transactionId}", this::ofMessage);
  }

  private Document record(ApiRequest request) {
    var tenant = request.tenant();
    var trace = TraceBody.parse(request.body(), request.exchange.ignored);
    boolean isUuid = PartitionId.parse(trace.partitionId()) != null;
    if (!isUuid && !tenancy.isEnabled()) {
      throw new HttpProblem(500, "trace failed: " + AckOutcome.noUuid(trace.partitionId()), null);
    }
    var caps = request.exchange.caps();
    // Another tenant's partition is reported like a missing one.
    return Optional.of(trace)
        .filter(_ -> isUuid)
        .flatMap(_ -> new HistoryCalls(calls).record(tenant, trace, tenancy.isEnabled(), caps))
        .map(id -> Document.success().put("traceId", id).withStatus(201))
        .orElse(Document.failure(404).put("error", "Message not found"));
  }

  private static UUID key(Slice transactionId) {
    var key = TransactionKey.of(transactionId);
    return new UUID(key.high(), key.low());
  }

  /** The traces of a message, oldest first. */
  private StoredPage ofMessage(ApiRequest request) {
    var partitionId = request.path("partitionId");
    var transactionId = Slice.utf8(request.transactionId());
    int offset = Math.max(0, request.query().integer("offset", 0));
    var tenant = request.tenant();
    List<RowsById.Key> keys =
        PartitionId.parse(partitionId) == null
            ? List.of()
            : find(
                "find_traces_of_message",
                tenant,
                UUID.fromString(partitionId),
                key(transactionId),
                transactionId.toBytes(),
                OF_MESSAGE_MAX,
                offset);
    return page(
        keys,
        ids -> calls.read(SQL, tx -> tx.list("read_traces", this::trace, ids, tenant)),
        new Document());
  }

  /** The traces under a name, newest first unless {@code order=oldest}. */
  private StoredPage byName(ApiRequest request) {
    var tenant = request.tenant();
    var page = Page.of(request.query(), BY_NAME_DEFAULT);
    var name = request.path("traceName");
    var keys =
        find(
            statementByName(request.query().text("order")),
            tenant,
            name,
            page.limit(),
            page.offset());
    long total = calls.read(SQL, tx -> tx.number("count_traces_by_name", tenant, name));
    return page(
        keys,
        ids -> calls.read(SQL, tx -> addressed(tx, tenant, ids)),
        Document.of("total", total).put("pagination", page));
  }

  private static String statementByName(String order) {
    return switch (order == null ? "newest" : order) {
      case "newest" -> "find_traces_by_name";
      case "oldest" -> "find_oldest_traces_by_name";
      default -> throw HttpProblem.badRequest("bad query: order takes newest or oldest");
    };
  }

  private List<RowsById.Key> find(String statement, Object... parameters) {
    return calls.read(SQL, tx -> tx.list(statement, RowsById.Key.class, parameters));
  }

  private static StoredPage page(
      List<RowsById.Key> keys, Function<List<UUID>, List<Document>> reader, Document ending) {
    return new StoredPage(
        "traces",
        new RowsById(keys, reader),
        (_, complete) -> ending.putUnlessNull("complete", complete ? null : false));
  }

  /** Reads traces with the addresses of their messages. */
  private List<Document> addressed(Tx tx, UUID tenant, List<UUID> ids) throws SQLException {
    var traces = tx.list("read_traces", row -> Addressed.of(row, trace(row)), ids, tenant);
    var partitions = traces.stream().mapToLong(trace -> trace.partition.partition()).toArray();
    for (var origin : tx.list("read_places", Origin.class, partitions, tenant)) {
      traces.forEach(trace -> trace.nameIfAt(origin));
    }
    return traces.stream().map(Addressed::document).toList();
  }

  /** The ids and names of a traced message's partition and queue, if the partition still exists. */
  record Origin(long id, long queueId, String queueName, String partitionName) {}

  /**
   * A trace's JSON, with the partition of its message. The queue and partition names in it stay
   * null if the partition is deleted.
   */
  private record Addressed(PartitionId partition, Document document) {
    static Addressed of(ResultSet row, Document trace) throws SQLException {
      var partition = row.getObject("partition_id", UUID.class);
      return new Addressed(
          PartitionId.of(partition),
          trace
              .put("transaction_id", Slice.of(row.getBytes("transaction_id")).text())
              .put("partition_id", partition)
              .put("queue_name", null)
              .put("partition_name", null)
              .put("message_payload", null));
    }

    void nameIfAt(Origin origin) {
      if (partition.queue() == origin.queueId && partition.partition() == origin.id) {
        document.put("queue_name", origin.queueName).put("partition_name", origin.partitionName);
      }
    }
  }

  /** The names in use, the most recently used first. */
  private JsonOut names(ApiRequest request) {
    var tenant = request.tenant();
    var page = Page.of(request.query(), NAMES_DEFAULT);
    var found = calls.read(SQL, tx -> TraceNames.read(tx, tenant, page));
    return Document.of("trace_names", found.names().stream().map(this::name).toList())
        .put("total", found.total())
        .put("pagination", page)
        .withPayloads();
  }

  /** A trace as responses show it: in snake_case, as in Queen MQ. */
  private Document trace(ResultSet row) throws SQLException {
    return Document.of("id", row.getString("id"))
        .put("event_type", row.getString("event_type"))
        .put("data", Slice.utf8(row.getString("data")))
        .put("consumer_group", row.getString("consumer_group"))
        .put("worker_id", WORKER_ID)
        .put("created_at", calls.timeline().instant(row.getLong("created_at_micros")))
        .put("trace_names", List.of((String[]) row.getArray("names").getArray()));
  }

  private Document name(TraceNames.Name name) {
    return Document.of("trace_name", name.name())
        .put("trace_count", name.traces())
        .put("message_count", name.messages())
        .put("last_seen", calls.timeline().instant(name.lastMicros()));
  }
}
