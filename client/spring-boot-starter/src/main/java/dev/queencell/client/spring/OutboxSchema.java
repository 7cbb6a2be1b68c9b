package dev.queencell.client.spring;

import java.io.Serial;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;

/** Creates the table {@code queen_outbox}, or gives its user the SQL for a migration. */
final class OutboxSchema {
  private static final String CREATE = OutboxSql.read("create");
  private static final String LOCK_CREATION = OutboxSql.read("lock-creation");
  private static final String INSPECT = OutboxSql.read("inspect");

  private record Access(String login, String tableName, @Nullable Boolean mayUse) {}

  /** Has the SQL to run in its message. */
  static final class Refusal extends IllegalStateException {
    @Serial private static final long serialVersionUID = 1;

    private Refusal(String text, @Nullable Throwable cause) {
      super(text, cause);
    }
  }

  private OutboxSchema() {}

  /**
   * Runs in the caller's transaction.
   *
   * @throws Refusal if this user may not create or use the table
   */
  static void createIfMissing(JdbcTemplate database) {
    database.execute(LOCK_CREATION);
    var access = JdbcClient.create(database).sql(INSPECT).query(Access.class).single();
    if (access.mayUse() == null) {
      try {
        database.execute(creation(access));
      } catch (DataAccessException e) {
        throw refusal("create", access, e);
      }
    } else if (!access.mayUse()) {
      throw refusal("use", access, null);
    }
  }

  private static String creation(Access access) {
    return CREATE.replace(" queen_outbox ", " " + access.tableName() + " ");
  }

  private static Refusal refusal(String verb, Access access, @Nullable Throwable cause) {
    return new Refusal(
        """
        the application can't %s the table queen_outbox; run this SQL in its database, or set \
        queen.outbox-enabled=false:
        %sGRANT SELECT, INSERT, UPDATE, DELETE ON %s TO %s;\
        """
            .formatted(verb, creation(access), access.tableName(), access.login()),
        cause);
  }
}
