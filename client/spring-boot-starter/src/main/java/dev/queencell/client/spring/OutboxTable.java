package dev.queencell.client.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.client.Codec;
import dev.queencell.client.NewMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ClassPathResource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * The table {@code queen_outbox} in the application's PostgreSQL. It holds all of a relay's state,
 * so any instance can take over at any time. Statements run in the caller's transaction.
 * Thread-safe.
 */
final class OutboxTable {
  /** A batch fits the burst of every plan, also while its workers take messages. */
  private static final int BATCH_ROWS_MAX = 50;

  private static final int BATCH_BYTES_MAX = 512 << 10;
  private static final TypeReference<Map<String, String>> HEADERS = new TypeReference<>() {};

  private static final String CREATE = statement("create");
  private static final String LOCK_CREATION = statement("lock-creation");
  private static final String INSPECT = statement("inspect");
  private static final String HAS_WRITTEN = statement("has-written");
  private static final String INSERT = statement("insert");
  private static final String DUE_QUEUES = statement("due-queues");
  private static final String LOCK_RELAY = statement("lock-relay");
  private static final String NEXT_BATCH = statement("next-batch");
  private static final String DELETE = statement("delete");
  private static final String SET_ASIDE = statement("set-aside");
  private static final String HOLD = statement("hold");
  private static final String BACKLOG = statement("backlog");

  /** A waiting message, whose delay is what remains until its due time. */
  record Row(long id, NewMessage message) {}

  /**
   * What the table holds.
   *
   * @param ageSeconds of the oldest waiting row
   * @param error why a queue is held back, or else why a row was set aside
   */
  record Backlog(long waiting, long setAside, long ageSeconds, @Nullable String error) {}

  private record Access(String login, @Nullable Boolean mayUse) {}

  private final DataSource source;
  private final JdbcTemplate template;
  private final JdbcClient database;
  private final TransactionTemplate ownTransaction;

  private OutboxTable(DataSource source) {
    this.source = source;
    template = new JdbcTemplate(source);
    database = JdbcClient.create(template);
    ownTransaction = new TransactionTemplate(new JdbcTransactionManager(source));
    // What is read after a lock must be newer than the lock.
    ownTransaction.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
  }

  /**
   * Creates the table unless it exists.
   *
   * @return null if the database is no PostgreSQL
   * @throws IllegalStateException with the SQL to run, if this user may not create or use the table
   */
  static @Nullable OutboxTable open(DataSource source) throws SQLException {
    // On a connection of its own, since the first send of a starting application may be the caller.
    try (var connection = source.getConnection()) {
      if (!connection.getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
        return null;
      }
      var starting = new OutboxTable(new SingleConnectionDataSource(connection, true));
      starting.ownTransaction.executeWithoutResult(_ -> starting.createIfMissing());
    }
    return new OutboxTable(source);
  }

  private void createIfMissing() {
    template.execute(LOCK_CREATION);
    var access = database.sql(INSPECT).query(Access.class).single();
    var grant = "GRANT SELECT, INSERT, UPDATE, DELETE ON queen_outbox TO " + access.login() + ";";
    if (access.mayUse() == null) {
      try {
        template.execute(CREATE);
      } catch (DataAccessException e) {
        throw refusal("create", CREATE + grant, e);
      }
    } else if (!access.mayUse()) {
      throw refusal("use", grant, null);
    }
  }

  private static IllegalStateException refusal(String verb, String sql, @Nullable Throwable cause) {
    return new IllegalStateException(
        """
        the application can't %s the table queen_outbox; run this SQL in its database, or set \
        queen.outbox-enabled=false:
        %s\
        """
            .formatted(verb, sql),
        cause);
  }

  /** Whether the thread's transaction is one of this database. */
  boolean isInTransaction() {
    return TransactionSynchronizationManager.hasResource(source)
        && Boolean.FALSE.equals(template.execute(Connection::getAutoCommit));
  }

  void insert(String sender, List<NewMessage> messages) {
    template.batchUpdate(INSERT, messages.stream().map(each -> columns(sender, each)).toList());
  }

  private static Object[] columns(String sender, NewMessage message) {
    return new Object[] {
      sender,
      message.queue(),
      message.partition(),
      message.transactionId(),
      message.json(),
      JsonMapper.shared().writeValueAsBytes(message.headers()),
      message.delay().toSeconds()
    };
  }

  /**
   * Whether the thread still holds a connection of this database, on which a commit would commit
   * nothing else.
   */
  boolean hasIdleConnection() {
    return TransactionSynchronizationManager.hasResource(source)
        && !database.sql(HAS_WRITTEN).query(Boolean.class).single();
  }

  void commit() {
    template.execute((Connection connection) -> {
      if (!connection.getAutoCommit()) {
        connection.commit();
      }
      return null;
    });
  }

  /** The queues that have waiting rows, and are not held back. */
  List<String> dueQueues(String sender) {
    return database
        .sql(DUE_QUEUES)
        .param("sender", sender)
        .query((row, _) -> row.getString(1))
        .list();
  }

  /** Runs the work in a transaction, under the sender's lock; false if another relay has that. */
  boolean tryExclusively(String sender, Runnable work) {
    return ownTransaction.execute(_ -> {
      boolean isMine =
          database.sql(LOCK_RELAY).param("sender", sender).query(Boolean.class).single();
      if (isMine) {
        work.run();
      }
      return isMine;
    });
  }

  /** The oldest waiting rows of a queue; none while it is held back. */
  List<Row> nextBatch(String sender, String queue) {
    return database
        .sql(NEXT_BATCH)
        .param("sender", sender)
        .param("queue", queue)
        .param("rowsMax", BATCH_ROWS_MAX)
        .param("bytesMax", BATCH_BYTES_MAX)
        .query((row, _) -> new Row(row.getLong("id"), message(row)))
        .list();
  }

  private static NewMessage message(ResultSet row) throws SQLException {
    return NewMessage.of(row.getString("queue"), Codec.JSON_TEXT, row.getString("payload"))
        .partition(row.getString("partition"))
        .transactionId(row.getString("transaction_id"))
        .headers(JsonMapper.shared().readValue(row.getString("headers"), HEADERS))
        .delay(Duration.ofSeconds(row.getLong("delay_seconds")));
  }

  void delete(List<Row> rows) {
    database.sql(DELETE).param("ids", rows.stream().mapToLong(Row::id).toArray()).update();
  }

  void setAside(Row row, String error) {
    noteError(SET_ASIDE, row, error);
  }

  /** Holds back the queue whose first waiting row this is. */
  void hold(Row row, String error) {
    noteError(HOLD, row, error);
  }

  private void noteError(String statement, Row row, String error) {
    // An error may quote its message, and PostgreSQL's texts can't hold U+0000.
    database.sql(statement).param("id", row.id()).param("error", error.replace('\0', ' ')).update();
  }

  Backlog backlog() {
    return database.sql(BACKLOG).query(Backlog.class).single();
  }

  private static String statement(String name) {
    try {
      return new ClassPathResource("outbox/" + name + ".sql", OutboxTable.class)
          .getContentAsString(UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
