package dev.queencell.platform.sql;

import dev.queencell.platform.Json;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs named statements on one connection and reads their rows. Every value goes in as a parameter;
 * a list goes in as an array of the type that the statement casts it to. A statement that needs a
 * value twice numbers all its parameters: {@code ?1}, {@code ?2}. A row is read as a record whose
 * components are named like the columns ({@code tenantId} is {@code tenant_id}), as an {@link
 * ObjectNode} of all columns, or, where it has only one, as that column's value. A record's
 * component without a column, and NULL where it is a primitive, are mistakes that throw. Where rows
 * are many or large, a {@link Row} function reads their columns itself.
 *
 * <p>Not thread-safe.
 */
public class Tx {
  /** Rows that are in memory at once while {@link #each} runs inside a transaction. */
  private static final int FETCH_ROWS = 5_000;

  private static final Pattern NUMBERED = Pattern.compile("\\?(\\d+)");

  private final Connection connection;
  private final UnaryOperator<String> sqlOfName;

  /** Maps the current row of a {@code ResultSet} to a value. */
  @FunctionalInterface
  public interface Row<T> {
    T read(ResultSet row) throws SQLException;
  }

  /** A callback that processes the current row of a {@code ResultSet}. */
  public interface Visitor {
    void visit(ResultSet row) throws SQLException;
  }

  public Tx(Connection connection, Statements statements) {
    this(connection, statements::named);
  }

  /** Continues on the connection of another one. */
  protected Tx(Tx other) {
    this(other.connection, other.sqlOfName);
  }

  private Tx(Connection connection, UnaryOperator<String> sqlOfName) {
    this.connection = connection;
    this.sqlOfName = sqlOfName;
  }

  /** The same for statements whose {@code %s} stand for tables; no name may come from outside. */
  public Tx onTables(Object... names) {
    return new Tx(connection, statement -> sqlOfName.apply(statement).formatted(names));
  }

  /** The only row; nothing where there is none, or where its only column is NULL. */
  public <T> Optional<T> one(String statement, Class<T> type, Object... parameters)
      throws SQLException {
    return one(statement, rowOf(type), parameters);
  }

  /** The only row, read by a function. */
  public <T> Optional<T> one(String statement, Row<T> row, Object... parameters)
      throws SQLException {
    var rows = list(statement, row, parameters);
    if (rows.size() > 1) {
      throw new IllegalStateException("more than one row where one was expected: " + statement);
    }
    return rows.isEmpty() ? Optional.empty() : Optional.ofNullable(rows.getFirst());
  }

  /** All rows, in the order that the statement gives. */
  public <T> List<T> list(String statement, Class<T> type, Object... parameters)
      throws SQLException {
    return list(statement, rowOf(type), parameters);
  }

  /** All rows, read by a function. */
  public <T> List<T> list(String statement, Row<T> row, Object... parameters) throws SQLException {
    var rows = new ArrayList<T>();
    each(statement, row, rows::add, parameters);
    return rows;
  }

  /** All rows by their first column, a number. */
  public <T> Map<Long, T> byId(String statement, Row<T> row, Object... parameters)
      throws SQLException {
    var rows = new HashMap<Long, T>();
    visit(statement, result -> rows.put(result.getLong(1), row.read(result)), parameters);
    return rows;
  }

  /** Hands the rows on as they come. */
  public <T> void each(String statement, Row<T> row, Consumer<T> then, Object... parameters)
      throws SQLException {
    visit(statement, result -> then.accept(row.read(result)), parameters);
  }

  /** The same without a value for each row. */
  public void visit(String statement, Visitor visitor, Object... parameters) throws SQLException {
    try (var prepared = prepare(statement, parameters)) {
      prepared.setFetchSize(FETCH_ROWS);
      try (var result = prepared.executeQuery()) {
        while (result.next()) {
          visitor.visit(result);
        }
      }
    }
  }

  /** The one number that a statement gives. */
  public long number(String statement, Object... parameters) throws SQLException {
    return one(statement, row -> row.getLong(1), parameters).orElseThrow();
  }

  /** The one truth value that a statement gives. */
  public boolean holds(String statement, Object... parameters) throws SQLException {
    return one(statement, row -> row.getBoolean(1), parameters).orElseThrow();
  }

  private static <T> Row<T> rowOf(Class<T> type) {
    boolean wide = type.isRecord() || type == ObjectNode.class;
    return result -> {
      var row = wide ? columns(result) : value(result, 1);
      return type.isInstance(row) ? type.cast(row) : Json.snakeCase().convertValue(row, type);
    };
  }

  /** Runs a statement for its effect; returns how many rows it changed. */
  public int change(String statement, Object... parameters) throws SQLException {
    try (var prepared = prepare(statement, parameters)) {
      int changed = prepared.execute() ? 0 : prepared.getUpdateCount();
      Commits.requireConfirmed(prepared.getWarnings());
      return changed;
    }
  }

  /** Sets how long the connection waits for a silent server. */
  public void allowSilence(int seconds) throws SQLException {
    connection.setNetworkTimeout(Runnable::run, seconds * 1000);
  }

  private PreparedStatement prepare(String statement, Object... parameters) throws SQLException {
    var sql = sqlOfName.apply(statement);
    var values = parameters;
    if (sql.contains("?1")) {
      var numbers = NUMBERED.matcher(sql);
      values =
          numbers.results().map(use -> parameters[Integer.parseInt(use.group(1)) - 1]).toArray();
      sql = numbers.replaceAll("?");
    }
    var prepared = connection.prepareStatement(sql);
    try {
      for (int i = 0; i < values.length; i++) {
        if (values[i] instanceof List<?> list) {
          // Untyped, so that it is parsed once. A generic plan that filters by a text[] would
          // cast the whole array for each row.
          prepared.setObject(i + 1, arrayLiteral(list), Types.OTHER);
        } else {
          prepared.setObject(i + 1, values[i]);
        }
      }
      return prepared;
    } catch (SQLException e) {
      prepared.close();
      throw e;
    }
  }

  private String arrayLiteral(List<?> values) throws SQLException {
    return connection
        .createArrayOf("text", values.stream().map(Object::toString).toArray(String[]::new))
        .toString();
  }

  private static Map<String, Object> columns(ResultSet result) throws SQLException {
    var columns = result.getMetaData();
    var values = new LinkedHashMap<String, Object>();
    for (int i = 1; i <= columns.getColumnCount(); i++) {
      values.put(columns.getColumnLabel(i), value(result, i));
    }
    return values;
  }

  private static Object value(ResultSet result, int column) throws SQLException {
    if (result.getMetaData().getColumnTypeName(column).equals("jsonb")) {
      var json = result.getString(column);
      return json == null ? null : Json.mapper().readTree(json);
    }
    var value = result.getObject(column);
    return value instanceof Array array ? array.getArray() : value;
  }
}
