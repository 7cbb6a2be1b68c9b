package dev.queencell.state.features.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.sql.Tx;
import dev.queencell.state.RunningState;
import dev.queencell.state.StateSchema;
import dev.queencell.state.features.watch.Backlogs.Sample;
import dev.queencell.state.features.watch.Backlogs.Sum;
import dev.queencell.testsupport.TestDatabase;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that the overview's pages from selected tenants equal those from all tenants. */
class StandingsIT {
  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();

  /**
   * Tenant n has the clusters n and n + 100, if those numbers are listed. The first by name have
   * none, or are on the cell "other".
   */
  private static final String TENANTS =
      """
      SET search_path = queen_proxy;
      CREATE FUNCTION pg_temp.id(n int) RETURNS uuid RETURN lpad(to_hex(n), 32, '0')::uuid;
      INSERT INTO cells (slug, base_url) VALUES ('other', 'http://127.0.0.1:1');
      INSERT INTO tenants (id, slug, name) SELECT pg_temp.id(n), 't' || n, '' FROM generate_series(10, 69) n;
      INSERT INTO clusters (id, broker_tenant_uuid, slug, tenant_id, plan_id, cell_id)
      SELECT pg_temp.id(n), pg_temp.id(n), 'c' || n, pg_temp.id(n % 100), (SELECT id FROM plans WHERE code = 'free'),
             (SELECT id FROM cells WHERE (slug = 'other') = (n < 20 OR n % 4 = 0))
      FROM generate_series(13, 169) n WHERE n < 70 OR (n > 120 AND n % 5 = 0);
      INSERT INTO storage_states (cluster_id, retained_bytes, over_quota)
      SELECT pg_temp.id(n), n % 7, n = 61 FROM generate_series(30, 69) n;
      INSERT INTO usage_months (cluster_id, month, blocked)
      VALUES (pg_temp.id(62), date_trunc('month', now() AT TIME ZONE 'UTC'), true), (pg_temp.id(63), '2020-01-01', true);
      INSERT INTO usage_minutes (cluster_id, minute, op_class, reqs)
      SELECT pg_temp.id(n), now() + interval '1 hour', 'push', n % 3 * 1000 FROM generate_series(40, 52) n;
      -- Of a deleted cluster, and too little to show in a rate.
      INSERT INTO usage_minutes (cluster_id, minute, op_class, reqs, bytes_in)
      VALUES (pg_temp.id(999), now() + interval '1 hour', 'push', 9000, 0), (pg_temp.id(50), now() + interval '1 hour', 'read', 0, 1);
      INSERT INTO refusal_minutes (cluster_id, minute, reason, refusals)
      SELECT pg_temp.id(n), now() + interval '1 hour', CASE WHEN n = 55 THEN 'waited_ms' ELSE 'requests' END, n % 3
      FROM generate_series(54, 58) n\
      """;

  private static final Sample BENCH =
      new Sample(
          "bench", Instant.EPOCH, List.of(sum(33, 9, 0, 0), sum(65, 0, 2, 0), sum(135, 1, 0, 1)));

  private static final Sample OTHER = new Sample("other", Instant.EPOCH, List.of(sum(68, 5, 1, 0)));

  private static Sum sum(int cluster, long backlog, long deadLetters, long troubledGroups) {
    return new Sum(new UUID(0, cluster), backlog, deadLetters, troubledGroups);
  }

  @Test
  void everyPageHasTheRowsAndTheTotalOfAPassOverAllTenants() throws Exception {
    try (var state = RunningState.start(DATABASE, Map.of())) {
      state.execute(TENANTS);
      for (var samples : List.of(List.of(BENCH, OTHER), List.of(BENCH), List.<Sample>of())) {
        for (var sort : List.of("trouble", "load")) {
          state.withLedger(transactions -> transactions.change(tx -> compare(tx, sort, samples)));
        }
      }
    }
  }

  private static void compare(Tx tx, String sort, List<Sample> samples) throws SQLException {
    // Every tenant matches this search, and a search reads all tenants.
    var all = new Standings(tx, query("t", sort, false, 200, 0), samples).read().rows();
    var troubled =
        all.stream()
            .filter(row ->
                row.hasNonNull("push_block")
                    || List.of("troubled_groups", "refusals", "dead_letters").stream()
                        .anyMatch(column -> row.get(column).asLong(0) > 0))
            .toList();
    for (var expected : List.of(all, troubled)) {
      for (int offset = 0; offset <= expected.size() + 3; offset += 4) {
        var query = query(null, sort, expected.size() < all.size(), 4, offset);
        var rows = expected.stream().skip(offset).limit(4).toList();
        assertEquals(
            new Standings.Page(rows, rows.isEmpty() ? 0 : expected.size()),
            new Standings(tx, query, samples).read(),
            query + " with " + samples);
      }
    }
  }

  private static Standings.Query query(
      String search, String sort, boolean troubled, int rows, long offset) {
    return new Standings.Query(search, List.of(), sort, true, troubled, null, 0, rows, offset);
  }
}
