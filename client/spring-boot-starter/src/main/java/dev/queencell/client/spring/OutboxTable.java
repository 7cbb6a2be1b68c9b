package dev.queencell.client.spring;

import dev.queencell.client.Codec;
import dev.queencell.client.NewMessage;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * The table {@code queen_outbox} in the application's PostgreSQL. It holds all of a relay's state,
 * so any instance can take over at any time. Statements run in the caller's transaction, unless
 * their method says otherwise. Thread-safe.
 */
final class OutboxTable {
  /** The sender of the rows that an application without a name has written. */
  static final String UNNAMED = "application";

  /** A batch fits the burst of every plan, also while its workers take messages. */
  private static final int BATCH_ROWS_MAX = 50;

  private static final int BATCH_BYTES_MAX = 512 << 10;
  private static final TypeReference<Map<String, String>> HEADERS = new TypeReference<>() {};
  private static final boolean HAS_JPA =
      ClassUtils.isPresent(
          "org.springframework.orm.jpa.EntityManagerHolder", OutboxTable.class.getClassLoader());

  static final String READ_COMMITTED = OutboxSql.read("read-committed");
  static final String INSERT = OutboxSql.read("insert");
  private static final String HAS_WRITTEN = OutboxSql.read("has-written");
  private static final String DUE_QUEUES = OutboxSql.read("due-queues");
  private static final String LOCK_RELAY = OutboxSql.read("lock-relay");
  private static final String NEXT_BATCH = OutboxSql.read("next-batch");
  private static final String DELETE = OutboxSql.read("delete");
  private static final String SET_ASIDE = OutboxSql.read("set-aside");
  private static final String HOLD = OutboxSql.read("hold");
  private static final String POSTPONE = OutboxSql.read("postpone");
  private static final String RESUME_DUE = OutboxSql.read("resume-due");
  private static final String BACKLOG = OutboxSql.read("backlog");

  /** A waiting message, whose delay is what remains until its due time. */
  record Row(long id, NewMessage message) {}

  /**
   * What the table holds.
   *
   * @param unnamed waiting rows that an application without a name has left
   * @param ageSeconds of the oldest waiting row
   * @param error why a queue is held back, or else why a row was set aside
   */
  record Backlog(
      long waiting, long setAside, long unnamed, long ageSeconds, @Nullable String error) {}

  private final DataSource source;
  private final JdbcTemplate template;
  private final JdbcClient database;
  private final TransactionTemplate ownTransaction;

  OutboxTable(DataSource source) {
    this.source = source;
    template = new JdbcTemplate(source);
    database = JdbcClient.create(template);
    ownTransaction = new TransactionTemplate(new JdbcTransactionManager(source));
  }

  private static OutboxTable on(Connection connection) {
    return new OutboxTable(new SingleConnectionDataSource(connection, true));
  }

  /**
   * Creates the table and its indexes unless they exist.
   *
   * @param connection not that of the thread's transaction, since the first send of a starting
   *     application may be the caller
   * @return the quoted name of the table's schema
   * @throws OutboxSchema.Refusal if this user may not create or use the table
   */
  static String createIfMissing(Connection connection) {
    var starting = on(connection);
    return new OutboxSchema(starting.template, starting::inOwnTransaction).createIfMissing();
  }

  DataSource source() {
    return source;
  }

  /**
   * What is read after a lock must be newer than the lock, and serializable reads would make the
   * application's transactions fail.
   */
  private <T> T inOwnTransaction(Supplier<T> work) {
    return ownTransaction.execute(_ -> {
      template.execute(READ_COMMITTED);
      return work.get();
    });
  }

  /** Runs the work in a transaction of its own, for a thread that has no connection bound. */
  <T> T separately(ConnectionCallback<T> work) {
    var open = HAS_JPA ? SessionInView.ofThread(source) : null;
    return open == null
        ? inOwnTransaction(() -> template.execute(work))
        : open.onConnection(connection -> on(connection).separately(work));
  }

  /** Whether the connection that is bound to the thread waits for a commit. */
  boolean awaitsCommit() {
    return Boolean.FALSE.equals(template.execute(Connection::getAutoCommit));
  }

  void insert(String sender, List<NewMessage> messages) {
    template.batchUpdate(INSERT, messages.stream().map(each -> columns(sender, each)).toList());
  }

  /** The parameters of {@link #INSERT}. */
  static Object[] columns(String sender, NewMessage message) {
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

  /** The queues that have waiting rows, and are not held back; in a transaction of its own. */
  List<String> dueQueues(String sender) {
    return inOwnTransaction(
        database.sql(DUE_QUEUES).param("sender", sender).query((row, _) -> row.getString(1))::list);
  }

  /** Runs the work in a transaction, under the sender's lock; false if another relay has that. */
  boolean tryExclusively(String sender, Runnable work) {
    return inOwnTransaction(() -> {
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

  /** Takes a row out of its queue until it is due, with the rows there that are due later. */
  void postpone(String sender, Row row) {
    database
        .sql(POSTPONE)
        .param("sender", sender)
        .param("queue", row.message().queue())
        .param("id", row.id())
        .update();
  }

  /** Puts back the postponed rows that are due; in a transaction of its own. */
  void resumeDue(String sender) {
    inOwnTransaction(database.sql(RESUME_DUE).param("sender", sender)::update);
  }

  /** In a transaction of its own. */
  Backlog backlog() {
    return inOwnTransaction(
        database.sql(BACKLOG).param("unnamed", UNNAMED).query(Backlog.class)::single);
  }
}
