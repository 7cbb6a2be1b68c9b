package dev.queencell.state.control;

import dev.queencell.state.store.Database;
import java.sql.SQLException;
import java.util.UUID;

/**
 * The only door through which tenant state changes: one transaction per call, with the audit rows
 * and the change-feed rows inside it, and a signal to waiting followers after the commit.
 *
 * <p>Thread-safe.
 */
public final class Ledger {
  /** What a call does inside its transaction. */
  @FunctionalInterface
  public interface Work<T> {
    T run(Mutation mutation) throws SQLException;
  }

  /** The same with nothing to answer. */
  @FunctionalInterface
  public interface Change {
    void run(Mutation mutation) throws SQLException;
  }

  private record Outcome<T>(T value, boolean edgeMustKnow) {}

  /** The operator whose session makes the running call; unbound for the admin token. */
  private static final ScopedValue<UUID> OPERATOR = ScopedValue.newInstance();

  private final Database database;
  private final Runnable afterChange;

  /**
   * @param afterChange called after each commit that added to the change feed
   */
  public Ledger(Database database, Runnable afterChange) {
    this.database = database;
    this.afterChange = afterChange;
  }

  /** Runs a call whose audit rows name an operator in place of the control plane. */
  public static <T, X extends Exception> T asOperator(
      UUID userId, ScopedValue.CallableOp<T, X> call) throws X {
    return ScopedValue.where(OPERATOR, userId).call(call);
  }

  /** Runs one change, see the class comment. */
  public <T> T write(Work<T> work) {
    database.requireWritable();
    var outcome =
        database.transaction(
            tx -> {
              var mutation = new Mutation(tx, OPERATOR.isBound() ? OPERATOR.get() : null);
              var value = work.run(mutation);
              return new Outcome<>(value, mutation.conclude());
            });
    if (outcome.edgeMustKnow()) {
      afterChange.run();
    }
    return outcome.value();
  }

  /** Runs one change that answers nothing. */
  public void change(Change change) {
    var _ =
        write(
            mutation -> {
              change.run(mutation);
              return true;
            });
  }

  /** Reads in a transaction that changes nothing. */
  public <T> T read(Database.Work<T> work) {
    return database.transaction(work);
  }
}
