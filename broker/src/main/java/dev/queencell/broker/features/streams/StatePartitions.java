package dev.queencell.broker.features.streams;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.features.entries.Range;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.sql.Statements;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

/**
 * Lists the partitions in which a stream query has state, so that a client finds the windows that
 * another process has left open. Idle clients call it periodically, so it reads only the database:
 * it loads neither a tenant nor a partition into memory. Thread-safe.
 */
record StatePartitions(WriterCalls calls, EntryStore store) {
  private static final Statements SQL = Statements.beside(StatePartitions.class);

  private static final int DEFAULT_LIMIT = 1_000;
  private static final int LIMIT_MAX = 10_000;

  /** The heap of a listed partition with the longest names. */
  private static final int LISTED_BYTES = 1_024;

  /** A page ends with the partition that reaches so many rows, and reads no more in any one. */
  private static final int ROWS_MAX = 50_000;

  /** Far beyond any age, and still a number of microseconds that fits into a long. */
  private static final long UNTOUCHED_MS_MAX = Long.MAX_VALUE / 2_000;

  /**
   * A partition that is listed, or at which the page has run out of rows, or both.
   *
   * @param space the partition's number as text, by which the list is ordered
   * @param listed its row of the response; null if it is not listed
   */
  private record Visited(String space, Document listed, boolean exhaustsRows) {}

  Document page(ApiRequest request, Fields fields) {
    var tenant = request.tenant();
    var queryId = StateAddress.uuid(fields, "query_id");
    long wanted = fields.countOr(DEFAULT_LIMIT, "limit", 1, LIMIT_MAX);
    long untouchedMs = fields.countOr(0, "untouched_for_ms", 0, UNTOUCHED_MS_MAX);
    var after = fields.textOr("", "after", Limits.NAME_BYTES_MAX);
    if (!after.matches("[0-9]*")) {
      throw fields.wrong("after", "must be the field next of the page before");
    }
    requireQuery(StreamQuery.keyOf(tenant, queryId));

    var share = request.hold(store.share(tenant, /* forPages= */ true));
    int limit = (int) Math.min(wanted, share.bytes() / LISTED_BYTES);
    long updatedBy = untouchedMs == 0 ? Long.MAX_VALUE : store.nowMicros() - untouchedMs * 1_000;
    var visited = visit(tenant, queryId, after, updatedBy, limit + 1);
    var listed = visited.stream().filter(one -> one.listed() != null).toList();
    share.resize((long) listed.size() * LISTED_BYTES);

    String next = null;
    if (listed.size() > limit) {
      listed = listed.subList(0, limit);
      next = listed.getLast().space();
    } else if (!visited.isEmpty() && visited.getLast().exhaustsRows()) {
      next = visited.getLast().space();
    }
    return Document.success().rows("partitions", listed, Visited::listed).put("next", next);
  }

  private void requireQuery(EntryKey key) {
    var range = Range.of(key, "").only(List.of(key.key()));
    var found = store.page(range, 1, /* withValues= */ false, Long.MAX_VALUE).entries();
    if (found.isEmpty() || StreamQuery.ofOpen(found.getFirst()) == null) {
      throw StreamQuery.notFound();
    }
  }

  private List<Visited> visit(UUID tenant, UUID queryId, String after, long updatedBy, int limit) {
    // A state key begins with its query's id, so this text sorts just after all keys of the query.
    var firstKey = queryId.toString();
    int last = firstKey.length() - 1;
    var endKey = firstKey.substring(0, last) + (char) (firstKey.charAt(last) + 1);
    Object[] parameters = {tenant, ROWS_MAX, after, firstKey, endKey, updatedBy, limit};
    return calls.read(SQL, tx -> tx.list("state_partitions", this::visited, parameters));
  }

  private Visited visited(ResultSet row) throws SQLException {
    var space = row.getString("space");
    Document listed = null;
    if (row.getBoolean("is_listed")) {
      var id = new PartitionId(row.getLong("queue_id"), Long.parseLong(space));
      listed =
          Document.of("partition_id", id.toUuid())
              .put("partition", row.getString("partition"))
              .put("queue", row.getString("queue"))
              .put("updated_at", store.shown(row.getLong("updated_at_micros")));
    }
    return new Visited(space, listed, row.getBoolean("exhausts_rows"));
  }
}
