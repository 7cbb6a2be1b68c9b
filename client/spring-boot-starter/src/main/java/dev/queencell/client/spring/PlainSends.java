package dev.queencell.client.spring;

import dev.queencell.client.NewMessage;
import dev.queencell.client.Sender;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.ArgumentPreparedStatementSetter;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Keeps a <em>plain</em> send, which no transaction stores, from overtaking the committed rows of
 * its partition: if there are any, the message is stored behind them.
 *
 * <p>With HikariCP this runs on a {@link PrivatePool}. With another pool it borrows a connection of
 * the application, and so leaves out the sends of threads that may hold one. It uses JDBC directly,
 * since a {@code JdbcTemplate} would tie each connection to the thread's transaction. Thread-safe.
 */
final class PlainSends {
  private static final boolean HAS_HIKARI =
      ClassUtils.isPresent("com.zaxxer.hikari.HikariDataSource", PlainSends.class.getClassLoader());

  /** Keeps the timeouts within the range of JDBC and PostgreSQL. */
  private static final long TIMEOUT_MAX_MS = Duration.ofDays(7).toMillis();

  private static final String BEGIN =
      OutboxTable.READ_COMMITTED + ";" + OutboxSql.read("limit-send") + ";";
  private static final String WAITING_PARTITIONS = OutboxSql.read("waiting-partitions");

  private record Partition(String queue, String name) {
    Partition(NewMessage message) {
      this(message.queue(), Objects.requireNonNullElse(message.partition(), ""));
    }

    /** PostgreSQL can't be asked for U+0000, and the cell refuses it. */
    boolean isNamed() {
      return !name.isEmpty() && !(queue + name).contains("\0");
    }
  }

  private final OutboxTable table;
  private final TransactionTracker transactions;
  private final @Nullable PrivatePool pool;
  private final String checkSql;
  private final String insertSql;
  private volatile boolean isClosed;

  /** The private pool bypasses wrappers that set the search path, so the SQL names the schema. */
  PlainSends(OutboxTable table, String schema, TransactionTracker transactions) {
    this.table = table;
    this.transactions = transactions;
    pool = HAS_HIKARI ? PrivatePool.copyOf(table.source()) : null;
    checkSql = BEGIN + OutboxSql.inSchema(schema, WAITING_PARTITIONS) + ";COMMIT";
    insertSql = OutboxSql.inSchema(schema, OutboxTable.INSERT);
  }

  /**
   * Stores the messages that would overtake waiting rows, and commits.
   *
   * @param name marks the sender's rows
   * @return for each message what was stored, or null if it is still to be sent
   */
  List<@Nullable NewMessage> addBehindWaiting(
      String name, Sender sender, List<NewMessage> messages, Duration timeout) {
    var named =
        messages.stream().map(Partition::new).filter(Partition::isNamed).distinct().toList();
    if (named.isEmpty() || isClosed || (pool == null && mayHoldConnection())) {
      return Collections.nCopies(messages.size(), null);
    }
    var leftMs = countdown(timeout);
    ConnectionCallback<List<@Nullable NewMessage>> work =
        connection -> {
          var waiting = waitingOf(connection, name, named, leftMs.getAsInt());
          var behind =
              messages.stream()
                  .map(each ->
                      waiting.contains(new Partition(each)) ? each.identified().checked() : null)
                  .toList();
          if (!waiting.isEmpty()) {
            var traced = behind.stream().filter(Objects::nonNull).map(sender::traced).toList();
            insert(connection, name, traced, leftMs.getAsInt());
          }
          return behind;
        };
    return pool == null ? table.separately(work) : pool.call(leftMs, work);
  }

  private boolean mayHoldConnection() {
    return TransactionSynchronizationManager.isActualTransactionActive()
        || transactions.holdsConnectionOf(table.source());
  }

  /** Supplies the milliseconds that remain, and throws once there are none. */
  private static IntSupplier countdown(Duration timeout) {
    long timeoutMs = Math.clamp(TimeUnit.MILLISECONDS.convert(timeout), 0, TIMEOUT_MAX_MS);
    long sinceNanos = System.nanoTime();
    return () -> {
      long leftMs = timeoutMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sinceNanos);
      if (leftMs <= 0) {
        throw new QueryTimeoutException(
            "the job is not sent: looking for earlier jobs in queen_outbox took more than %d ms"
                .formatted(timeoutMs));
      }
      return (int) leftMs;
    };
  }

  /** The driver sends the whole transaction in one round trip. */
  private Set<Partition> waitingOf(
      Connection connection, String sender, List<Partition> asked, int timeoutMs)
      throws SQLException {
    try (var check = connection.prepareStatement(checkSql)) {
      check.setString(1, Integer.toString(timeoutMs));
      check.setObject(2, asked.stream().map(Partition::queue).toArray(String[]::new));
      check.setObject(3, asked.stream().map(Partition::name).toArray(String[]::new));
      check.setString(4, sender);
      check.execute();
      // Passes the results of the two statements that begin the transaction.
      check.getMoreResults();
      check.getMoreResults();
      var waiting = new HashSet<Partition>();
      try (var row = check.getResultSet()) {
        while (row.next()) {
          waiting.add(asked.get(row.getInt("place") - 1));
        }
      }
      return waiting;
    }
  }

  private void insert(
      Connection connection, String sender, List<NewMessage> messages, int timeoutMs)
      throws SQLException {
    try (var begin = connection.prepareStatement(BEGIN);
        var insert = connection.prepareStatement(insertSql)) {
      begin.setString(1, Integer.toString(timeoutMs));
      begin.execute();
      for (var message : messages) {
        new ArgumentPreparedStatementSetter(OutboxTable.columns(sender, message)).setValues(insert);
        insert.addBatch();
      }
      insert.executeBatch();
      connection.commit();
    }
  }

  /** Later sends leave at once, since the application's database may be gone. */
  void close() {
    isClosed = true;
    if (pool != null) {
      pool.close();
    }
  }
}
