package dev.queencell.growth;

import java.io.IOException;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Types;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.postgresql.PGConnection;

/**
 * Runs a case in a transaction that it rolls back, and counts what PostgreSQL has read. The counts
 * are those of the tables and indexes, so they include triggers and the checks of foreign keys.
 */
final class Meter {
  private static final Pattern PARAMETER = Pattern.compile("\\?(\\d*)");
  private static final String COUNTS =
      """
      SELECT sum(pg_stat_get_xact_blocks_fetched(oid)),
        sum(pg_stat_get_xact_tuples_returned(oid) + pg_stat_get_xact_tuples_inserted(oid))
      FROM pg_class WHERE relnamespace IN ('queen'::regnamespace, 'queen_proxy'::regnamespace)
      """;

  private final Connection session;
  private final Sources sources;
  private final Map<String, List<String>> typesBySql = new HashMap<>();

  record Cost(long blocks, long rows) {
    /** A step adds 900 rows or more to a table. An index that gets a level deeper is no growth. */
    boolean hasGrownFrom(Cost before) {
      return blocks > 2 * before.blocks + 12 || rows > before.rows + 300;
    }

    @Override
    public String toString() {
      return blocks + " blocks and " + rows + " rows";
    }
  }

  Meter(Connection session, Sources sources) throws SQLException {
    this.session = session;
    this.sources = sources;
    session.setAutoCommit(false);
    // No plan is kept from a case with other settings.
    session.unwrap(PGConnection.class).setPrepareThreshold(0);
  }

  /** The cost under each kind of plan that the case's session may choose. */
  Map<String, Cost> measure(Case one) throws SQLException, IOException {
    var in = one.options().getOrDefault("in", "");
    var settings = sources.statements().get(in);
    if (settings == null) {
      settings = in.isEmpty() ? "" : sources.settingsOf(in);
    }
    var costs = new HashMap<String, Cost>();
    for (var plan : List.of("custom", "generic")) {
      var mode = "force_" + plan + "_plan";
      if (!settings.contains("plan_cache_mode") || settings.contains(mode)) {
        costs.put(plan, measure(one, "SET plan_cache_mode = " + mode + ";" + settings));
      }
    }
    return costs;
  }

  private Cost measure(Case one, String settings) throws SQLException, IOException {
    try (var statement = session.createStatement()) {
      // The flush at the transaction's end lets the next case count from zero.
      statement.execute(
          settings + "; SET CONSTRAINTS ALL IMMEDIATE; SELECT pg_stat_force_next_flush()");
      int position = 0;
      for (var sql : one.sql(sources).split(";\n", -1)) {
        var arguments = new ArrayList<String>();
        for (var use : PARAMETER.matcher(sql).results().toList()) {
          var number = use.group(1).isEmpty() ? Integer.toString(++position) : use.group(1);
          arguments.add(one.options().getOrDefault(number, "own"));
        }
        run(PARAMETER.matcher(sql).replaceAll("?"), arguments);
      }
      return counts();
    } finally {
      session.rollback();
    }
  }

  private void run(String sql, List<String> arguments) throws SQLException, IOException {
    if (sql.startsWith("COPY")) {
      session.unwrap(PGConnection.class).getCopyAPI().copyOut(sql, OutputStream.nullOutputStream());
      return;
    }
    try (var prepared = session.prepareStatement(sql)) {
      if (!arguments.isEmpty() && !typesBySql.containsKey(sql)) {
        var types = new ArrayList<String>();
        var parameters = prepared.getParameterMetaData();
        for (int i = 1; i <= arguments.size(); i++) {
          types.add(parameters.getParameterTypeName(i));
        }
        typesBySql.put(sql, types);
      }
      for (int i = 0; i < arguments.size(); i++) {
        prepared.setObject(
            i + 1, literal(arguments.get(i), typesBySql.get(sql).get(i)), Types.OTHER);
      }
      prepared.execute();
    }
  }

  private Cost counts() throws SQLException {
    try (var statement = session.createStatement();
        var row = statement.executeQuery(COUNTS)) {
      row.next();
      return new Cost(row.getLong(1), row.getLong(2));
    }
  }

  private static String literal(String argument, String type) {
    if (argument.equals("null")) {
      return null;
    }
    if (type.startsWith("_")) {
      return "{\"" + literal(argument, type.substring(1)).replace(",", "\",\"") + "\"}";
    }
    if (argument.equals("month")) {
      return YearMonth.now(ZoneOffset.UTC).atDay(1).toString();
    }
    if (!argument.equals("own") && !argument.equals("new")) {
      return argument;
    }
    int number = argument.equals("own") ? 7 : 30_000;
    return switch (type) {
      case "uuid" -> "%08x-0000-0000-0000-000000000000".formatted(number);
      case "timestamptz", "date" -> "now";
      case "bool" -> "false";
      case "jsonb" -> "{}";
      default -> Integer.toString(number);
    };
  }
}
