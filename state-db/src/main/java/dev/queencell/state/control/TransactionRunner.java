package dev.queencell.state.control;

import dev.queencell.state.store.Database;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.function.LongConsumer;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs transactions on the tenant-state database. Each write is one transaction that includes any
 * audit rows and any rows for the change feed, from which proxies update their caches. After the
 * commit, the proxies that wait on the change feed are woken.
 *
 * <p>Thread-safe.
 */
public final class TransactionRunner {
  /** The body of a write transaction that returns a result. */
  @FunctionalInterface
  public interface Work<T> {
    T run(Mutation mutation) throws SQLException;
  }

  /** The body of a write transaction that returns no result. */
  @FunctionalInterface
  public interface Change {
    void run(Mutation mutation) throws SQLException;
  }

  /** The most rows of a list or of one of its pages. */
  public static final int ROWS_MAX = 1000;

  private record Outcome<T>(T value, long lastSeq, boolean changesKnown) {}

  /** The operator whose session makes the running call; null or unbound for the admin token. */
  private static final ScopedValue<UUID> OPERATOR = ScopedValue.newInstance();

  private final Database database;
  private final LongConsumer afterChange;
  private final UUID consoleUser;

  /**
   * @param afterChange called after each commit that added to the change feed, with the number of
   *     the change that the proxies must apply before the call returns, or 0
   */
  public TransactionRunner(Database database, LongConsumer afterChange) {
    this(database, afterChange, null);
  }

  private TransactionRunner(Database database, LongConsumer afterChange, UUID consoleUser) {
    this.database = database;
    this.afterChange = afterChange;
    this.consoleUser = consoleUser;
  }

  /** A runner for a user at the console, whom the audit rows then name. */
  public TransactionRunner atConsole(UUID userId) {
    return new TransactionRunner(database, afterChange, userId);
  }

  /** Runs a call whose audit rows name an operator in place of the control plane. */
  public static <T, X extends Exception> T asOperator(
      UUID userId, ScopedValue.CallableOp<T, X> call) throws X {
    return ScopedValue.where(OPERATOR, userId).call(call);
  }

  public <T> T write(Work<T> work) {
    database.requireWritable();
    var outcome =
        database.transaction(tx -> {
          var operator = OPERATOR.isBound() ? OPERATOR.get() : null;
          var mutation = new Mutation(tx, operator, consoleUser);
          var value = work.run(mutation);
          return new Outcome<>(value, mutation.conclude(), mutation.changesKnown());
        });
    if (outcome.lastSeq() > 0) {
      afterChange.accept(outcome.changesKnown() ? outcome.lastSeq() : 0);
    }
    return outcome.value();
  }

  /** Runs one change that has no result. */
  public void change(Change change) {
    write(mutation -> {
      change.run(mutation);
      return true;
    });
  }

  /** Reads in a transaction that changes nothing. */
  public <T> T read(Database.Work<T> work) {
    return database.transaction(work);
  }

  /** Reads the rows of one statement; see {@link Tx} for their types. */
  public <T> List<T> list(String statement, Class<T> type, Object... parameters) {
    return read(tx -> tx.list(statement, type, parameters));
  }

  /** Reads rows as JSON objects, to be sent in a response unchanged. */
  public List<ObjectNode> rows(String statement, Object... parameters) {
    return list(statement, ObjectNode.class, parameters);
  }
}
