package dev.queencell.client.spring;

import java.io.Serial;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.TransactionException;

/**
 * Creates the table {@code queen_outbox} and its indexes, or gives its user the SQL for a
 * migration.
 */
final class OutboxSchema {
  private static final Logger LOG = LoggerFactory.getLogger(OutboxSchema.class);

  private static final String CREATE_INDEX = OutboxSql.read("create-index");
  private static final String CREATE = OutboxSql.read("create") + CREATE_INDEX;
  private static final String LIMIT_INDEX_BUILD = OutboxSql.read("limit-index-build");
  private static final String LOCK_CREATION = OutboxSql.read("lock-creation");
  private static final String INSPECT = OutboxSql.read("inspect");

  record Access(
      String login, String schema, @Nullable Boolean mayUse, @Nullable Boolean hasValidIndex) {}

  /** Its message says what lets the application start. */
  static final class Refusal extends IllegalStateException {
    @Serial private static final long serialVersionUID = 1;

    Refusal(String text, @Nullable Throwable cause) {
      super(text, cause);
    }
  }

  private final JdbcTemplate database;
  private final Function<Supplier<Access>, Access> inTransaction;

  OutboxSchema(JdbcTemplate database, Function<Supplier<Access>, Access> inTransaction) {
    this.database = database;
    this.inTransaction = inTransaction;
  }

  /**
   * Creates what is missing.
   *
   * @return the quoted name of the table's schema
   * @throws Refusal if this user may not create or use the table
   */
  String createIfMissing() {
    var access = inTransaction.apply(this::createTable);
    if (access.hasValidIndex() == null) {
      try {
        var _ = inTransaction.apply(this::createIndex);
      } catch (DataAccessException | TransactionException e) {
        warnOfIndex(access, e.getMostSpecificCause().toString(), "");
      }
    } else if (!access.hasValidIndex()) {
      var drop = "DROP INDEX CONCURRENTLY " + access.schema() + ".queen_outbox_partitions;\n";
      warnOfIndex(access, "a build has failed, or is still running", drop);
    }
    return access.schema();
  }

  private Access createTable() {
    database.execute(LOCK_CREATION);
    var access = inspect();
    if (access.mayUse() == null) {
      try {
        database.execute(OutboxSql.inSchema(access.schema(), CREATE));
      } catch (DataAccessException e) {
        throw refusal("create", access, e);
      }
      return inspect();
    }
    if (!access.mayUse()) {
      throw refusal("use", access, null);
    }
    return access;
  }

  private Access inspect() {
    return JdbcClient.create(database).sql(INSPECT).query(Access.class).single();
  }

  /** Looks into the catalogue again, since even IF NOT EXISTS waits for open transactions. */
  private Access createIndex() {
    database.execute(LOCK_CREATION);
    var access = inspect();
    if (access.hasValidIndex() == null) {
      database.execute(LIMIT_INDEX_BUILD);
      database.execute(OutboxSql.inSchema(access.schema(), CREATE_INDEX));
    }
    return access;
  }

  private static void warnOfIndex(Access access, String reason, String drop) {
    LOG.warn(
        """
        queen_outbox lacks an index ({}), so sends that name a partition are slow while many jobs \
        wait; run this SQL as the table's owner, outside a transaction:
        {}{}\
        """,
        reason,
        drop,
        OutboxSql.inSchema(access.schema(), CREATE_INDEX)
            .replace("CREATE INDEX", "CREATE INDEX CONCURRENTLY"));
  }

  private static Refusal refusal(String verb, Access access, @Nullable Throwable cause) {
    return new Refusal(
        """
        the application can't %s the table queen_outbox; run this SQL in its database, or set \
        queen.outbox-enabled=false:
        %sGRANT SELECT, INSERT, UPDATE, DELETE ON %s.queen_outbox TO %s;\
        """
            .formatted(
                verb, OutboxSql.inSchema(access.schema(), CREATE), access.schema(), access.login()),
        cause);
  }
}
