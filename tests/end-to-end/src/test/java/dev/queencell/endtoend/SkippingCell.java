package dev.queencell.endtoend;

import dev.queencell.broker.storage.HistoryTiers;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.platform.Json;
import dev.queencell.platform.Settings;
import dev.queencell.platform.series.Ageing;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.StateMain;
import dev.queencell.state.store.Database;
import dev.queencell.state.usage.RollUp;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.SkippingDatabaseClock;
import dev.queencell.testsupport.TestDatabase;
import java.net.URI;
import java.net.http.HttpClient;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.YearMonth;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import tools.jackson.databind.JsonNode;

/**
 * The tenant-state service and the broker's database on a clock that a test sets, with the default
 * retentions. Housekeeping runs when the test calls it, and takes no pauses.
 */
final class SkippingCell implements AutoCloseable {
  private static final Statements JOURNAL =
      new Statements("/dev/queencell/broker/storage/journal/");
  private static final String ADMIN_TOKEN = "admin-token-of-the-test";
  private static final String EDGE_TOKEN = "edge-token-of-the-test";

  /** Each table with its indexes and partitions. */
  private static final String SIZES =
      """
      SELECT coalesce(pg_partition_root(oid), oid::regclass)::text, sum(pg_total_relation_size(oid))
      FROM pg_class WHERE relkind = 'r' AND relnamespace::regnamespace::text LIKE 'queen%' GROUP BY 1\
      """;

  private final TestDatabase broker;
  private final Connection brokerSession;
  private final Connection stateSession;
  private final SkippingDatabaseClock clock;
  private final Database state;
  private final StateMain service;
  private final HttpClient http = HttpClient.newHttpClient();
  private Instant now;

  SkippingCell(TestDatabase broker, TestDatabase tenants, Instant start) throws SQLException {
    this.broker = broker;
    new dev.queencell.broker.storage.Database(address(broker)).migrate();
    now = start;
    clock = SkippingDatabaseClock.install(tenants.dataSource(), start);
    state = Database.open(address(tenants));
    service =
        StateMain.start(
            new Settings(
                Map.of(
                    "QUEENCELL_STATE_PORT", "0",
                    "QUEENCELL_ADMIN_TOKEN", ADMIN_TOKEN,
                    "QUEENCELL_EDGE_TOKEN", EDGE_TOKEN,
                    "PXDB_HOST", tenants.host(),
                    "PXDB_PORT", Integer.toString(tenants.port()),
                    "PXDB_USER", tenants.user(),
                    "PXDB_PASSWORD", tenants.password(),
                    "PXDB_DB", tenants.database())));
    brokerSession = broker.connect();
    stateSession = tenants.connect();
    call("/api/cp/cells", Json.object().put("slug", "bench").put("base_url", "http://127.0.0.1:1"));
  }

  private static DatabaseAddress address(TestDatabase database) {
    return new DatabaseAddress(database.jdbcUrl(), database.user(), database.password());
  }

  /** Returns the id of the tenant's cluster. */
  String addTenant(String slug) {
    var tenant = call("/api/cp/bootstrap", Json.object().put("tenant_slug", slug));
    return tenant.get("cluster_id").stringValue();
  }

  void skipTo(Instant time) throws SQLException {
    now = time;
    clock.set(time);
  }

  void keepHouse() throws SQLException {
    RollUp.run(state, RollUp.KEEP_DAYS_MIN, _ -> true);
    try (var session = broker.connect()) {
      Ageing.run(session, HistoryTiers.ALL, now, _ -> true);
    }
  }

  void report(JsonNode usage) {
    call("/api/edge/usage", usage);
  }

  void reportInventories(JsonNode inventories) {
    call("/api/edge/inventories", inventories);
  }

  /** Stores a minute of some queues, with each queue's number for all its counts. */
  void addHistory(Instant minute, Map<Long, Long> byQueue) throws SQLException {
    var rows = LongStream.builder();
    byQueue.forEach((queue, number) -> {
      rows.add(queue).add(minute.getEpochSecond() / 60);
      LongStream.range(0, QueueCount.SIZE).forEach(_ -> rows.add(number));
    });
    new Tx(brokerSession, JOURNAL).change("add_queue_minutes", rows.build().toArray());
  }

  Map<Long, Long> pushedByQueue() throws SQLException {
    var pushed = new HashMap<Long, Long>();
    numbers(
            brokerSession,
            """
            SELECT queue_id, sum(push_messages)
            FROM (TABLE queen.queue_minutes UNION ALL TABLE queen.queue_hours UNION ALL TABLE queen.queue_days) t
            GROUP BY 1\
            """)
        .forEach((queue, messages) -> pushed.put(Long.valueOf(queue), messages));
    return pushed;
  }

  JsonNode invoice(String cluster, YearMonth month) {
    return call("/api/cp/clusters/%s/usage?month=%s".formatted(cluster, month), null);
  }

  /** By the id of the cluster, from all pages of the export. */
  Map<String, Long> exportedMessages(YearMonth month) {
    var csv = new StringBuilder();
    var after = "";
    while (after != null) {
      var page = call("/api/cp/usage?rows=3&month=" + month + after, null);
      csv.append(page.get("csv").stringValue());
      after = page.hasNonNull("next_after") ? "&after=" + page.get("next_after").asString() : null;
    }
    var lines = csv.toString().lines().map(line -> List.of(line.split(",", -1))).toList();
    int id = lines.getFirst().indexOf("cluster_id");
    int msgs = lines.getFirst().indexOf("msgs");
    var messages = new HashMap<String, Long>();
    lines.stream().skip(1).forEach(row -> messages.put(row.get(id), Long.valueOf(row.get(msgs))));
    return messages;
  }

  /** Of both databases. */
  Map<String, Long> bytesByTable() throws SQLException {
    var bytes = numbers(brokerSession, SIZES);
    bytes.putAll(numbers(stateSession, SIZES));
    return bytes;
  }

  /**
   * The part of a table's rows that belongs to some clusters without a queue's history; half of a
   * table of the tenant state whose rows name no cluster.
   */
  double shareOfRows(String table, List<String> clusters) throws SQLException {
    if (table.startsWith("queen.")) {
      return 0;
    }
    var rows =
        numbers(
            stateSession,
            "SELECT to_jsonb(t) ->> 'cluster_id', count(*) FROM %s t GROUP BY 1".formatted(table));
    double all = rows.values().stream().mapToLong(Long::longValue).sum();
    return rows.isEmpty() || rows.containsKey(null)
        ? 0.5
        : clusters.stream().mapToLong(cluster -> rows.getOrDefault(cluster, 0L)).sum() / all;
  }

  private static Map<String, Long> numbers(Connection session, String sql) throws SQLException {
    var numbers = new HashMap<String, Long>();
    try (var statement = session.createStatement();
        var row = statement.executeQuery(sql)) {
      while (row.next()) {
        numbers.put(row.getString(1), row.getLong(2));
      }
    }
    return numbers;
  }

  /** Posts a body, or gets the path where there is none. */
  private JsonNode call(String path, JsonNode body) {
    var client = new ApiClient(http, () -> URI.create("http://127.0.0.1:" + service.port()));
    client =
        path.startsWith("/api/edge/")
            ? client.with("x-queen-edge-token", EDGE_TOKEN)
            : client.with("x-queen-cp-token", ADMIN_TOKEN);
    return body == null
        ? client.getOk(path)
        : client.with("content-type", "application/json").postOk(path, body);
  }

  @Override
  public void close() throws SQLException {
    http.close();
    service.close();
    state.close();
    brokerSession.close();
    stateSession.close();
  }
}
