package dev.queencell.growth;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.growth.Case.Growth;
import dev.queencell.growth.Meter.Cost;
import dev.queencell.platform.Resources;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs every SQL statement for one tenant three times: in a cell of 200 tenants, in a cell of
 * 2,000, and when that tenant also has ten times its rows. The blocks and rows that a statement
 * reads must stay as they were, unless {@code cases.txt} says why they grow.
 */
class StatementCostIT {
  @RegisterExtension static final TestDatabase DATABASE = Schemas.migrated();

  /** Calls of the procedure in {@code rows.sql}. */
  private static final List<String> STEPS =
      List.of(
          "CALL add_tenants(1, 200); CALL add_rows(7, 7, 2, 50)",
          "CALL add_tenants(201, 2000)",
          "CALL add_rows(7, 7, 51, 500)");

  /** The broker's tables with rows of tenants, by the column that names their owner. */
  private static final String OWNED_BY =
      """
      SELECT relname FROM pg_class c
      WHERE relnamespace = 'queen'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition
        AND relname NOT IN ('reclaims', 'queue_reclaims', 'group_reclaims', 'dead_letter_sums', 'dead_letter_changes')
        AND 'OWNER' = (
          SELECT name FROM unnest('{tenant,queue_id,partition_id}'::text[]) WITH ORDINALITY AS n (name, place)
          JOIN pg_attribute ON attrelid = c.oid AND attname = name ORDER BY place LIMIT 1)
      """;

  private static final Pattern TABLE = Pattern.compile("\\bqueen(_proxy)?\\.\\w");

  private static Sources sources;

  @BeforeAll
  static void read() throws IOException {
    sources = Sources.read();
  }

  @Test
  void everyStatementHasACaseAndEveryCaseAStatement() {
    var listed = new TreeSet<String>();
    for (var one : Case.all()) {
      listed.add(one.statement());
      listed.addAll(one.fragments());
    }
    var wrong = new TreeSet<String>();
    sources.statements().keySet().stream()
        .filter(name -> !listed.remove(name))
        .forEach(name -> wrong.add(name + " has no line in cases.txt"));
    listed.forEach(name -> wrong.add(name + " is no statement"));
    assertEquals("", String.join("\n", wrong));
  }

  @Test
  void sqlInsideJavaReadsNoTable() {
    var harmless = Pattern.compile("\\s*(SET .*|SELECT 1|CREATE DATABASE .*|)");
    var wrong = new TreeSet<String>();
    sources
        .inJava()
        .forEach((file, sql) ->
            Pattern.compile(";")
                .splitAsStream(sql)
                .filter(harmless.asMatchPredicate().negate())
                .forEach(one -> wrong.add(file + ": move into a resource: " + one)));
    assertEquals("", String.join("\n", wrong));
  }

  @Test
  void aStatementReadsNoMoreAmongTenTimesTheRows() throws Exception {
    var wrong = new TreeSet<String>();
    var costs = new LinkedHashMap<Case, List<Map<String, Cost>>>();
    try (var filler = DATABASE.connect();
        var session = DATABASE.connect()) {
      execute(filler, Resources.text("/dev/queencell/growth/rows.sql"));
      cases(filler).forEach(one -> costs.put(one, new ArrayList<>()));
      execute(session, "SET queen.tenant = '00000007-0000-0000-0000-000000000000'");
      execute(
          session,
          "SET queen.from_micros = 1; SET queen.until_micros = '%d'".formatted(Long.MAX_VALUE));
      execute(session, "SET random_page_cost = 1.1; SET queencell.announces = 'on'");
      execute(session, "SET queen.partitions = '{7}'");
      var meter = new Meter(session, sources);
      for (var step : STEPS) {
        execute(filler, step + "; CALL summarize()");
        execute(
            filler,
            "VACUUM (ANALYZE, INDEX_CLEANUP on) " + String.join(", ", Schemas.tables(filler)));
        for (var one : List.copyOf(costs.keySet())) {
          try {
            costs.get(one).add(meter.measure(one));
          } catch (SQLException e) {
            wrong.add(one.title() + " fails: " + e.getMessage());
            costs.remove(one);
          }
        }
      }
      for (var table : Schemas.tables(filler)) {
        if (Schemas.column(filler, "SELECT 1 FROM " + table + " LIMIT 1").isEmpty()) {
          wrong.add(table + " gets no rows in rows.sql");
        }
      }
    }
    costs.forEach((one, steps) -> wrong.addAll(faults(one, steps)));
    assertEquals("", String.join("\n", wrong));
  }

  private static List<Case> cases(Connection session) throws SQLException {
    var cases = new ArrayList<Case>();
    for (var one : Case.all()) {
      if (one.growth() == Growth.NOT_RUN || !sources.statements().containsKey(one.statement())) {
        continue;
      }
      if (one.options().containsKey("each")) {
        Schemas.column(session, OWNED_BY.replace("OWNER", one.options().get("each")))
            .forEach(table -> cases.add(one.on(table)));
      } else {
        cases.add(one);
      }
    }
    return cases;
  }

  private static List<String> faults(Case one, List<Map<String, Cost>> steps) {
    boolean withTenants = false;
    boolean withRows = false;
    var figures = new StringBuilder();
    for (var plan : steps.getFirst().keySet()) {
      var costs = steps.stream().map(step -> step.get(plan)).toList();
      if (costs.getLast().rows() == 0 && TABLE.matcher(one.sql(sources)).find()) {
        return one.options().containsKey("finds")
            ? List.of()
            : List.of(one.title() + " finds no row, and so shows nothing");
      }
      withTenants |= costs.get(1).hasGrownFrom(costs.get(0));
      withRows |= costs.get(2).hasGrownFrom(costs.get(1));
      figures.append("; ").append(plan).append(" plan ").append(costs);
    }
    var growth = Growth.of(withTenants, withRows);
    // Of the tables of one line some may stay small.
    boolean right =
        growth == one.growth() || (growth == Growth.NONE && one.options().containsKey("each"));
    return right
        ? List.of()
        : List.of(
            "%s grows with %s, not %s%s".formatted(one.title(), growth, one.growth(), figures));
  }

  private static void execute(Connection session, String sql) throws SQLException {
    try (var statement = session.createStatement()) {
      statement.execute(sql);
    }
  }
}
