package dev.queencell.broker.store;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** Reads what PostgreSQL tells of itself. Not thread-safe: one per session. */
public final class PostgresReader {
  private static final Statements SQL = Statements.beside(PostgresReader.class);
  private static final Pattern WORD_START = Pattern.compile("_(.)");

  private final Tx tx;

  public PostgresReader(Connection session) {
    this.tx = new Tx(session, SQL);
  }

  /** The database in numbers: one row. */
  public Map<String, Object> database() throws SQLException {
    return tx.list("postgres_database", PostgresReader::columns).getFirst();
  }

  /** The broker's tables, largest first. */
  public List<Map<String, Object>> tables() throws SQLException {
    return tx.list("postgres_tables", PostgresReader::columns);
  }

  /** Sessions by what they do. */
  public List<Map<String, Object>> activity() throws SQLException {
    return tx.list("postgres_activity", PostgresReader::columns);
  }

  /** Settings that matter, by name. */
  public Map<String, String> settings() throws SQLException {
    var settings = new LinkedHashMap<String, String>();
    tx.visit(
        "postgres_settings", row -> settings.put(row.getString("name"), row.getString("value")));
    return settings;
  }

  /** The columns of a row by their names in camelCase. */
  private static Map<String, Object> columns(ResultSet row) throws SQLException {
    var columns = row.getMetaData();
    var values = new LinkedHashMap<String, Object>();
    for (int at = 1; at <= columns.getColumnCount(); at++) {
      values.put(camelCase(columns.getColumnLabel(at)), row.getObject(at));
    }
    return values;
  }

  private static String camelCase(String column) {
    return WORD_START.matcher(column).replaceAll(start -> start.group(1).toUpperCase(Locale.ROOT));
  }
}
