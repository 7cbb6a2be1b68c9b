package dev.queencell.broker.writer;

import static dev.queencell.broker.share.Payer.HOUSE;

import dev.queencell.broker.engine.OptionRefusedException;
import java.sql.SQLException;
import java.util.UUID;

/** Runs a function on the writer's thread and gives its value once what it changed is durable. */
final class WriterTask<T> extends WriterWork<T> {
  /** What runs on the writer. */
  interface Body<T> {
    T run(Writer writer) throws SQLException;
  }

  private final Body<T> body;

  WriterTask(UUID tenant, Body<T> body) {
    super(tenant == null ? HOUSE : tenant);
    this.body = body;
  }

  @Override
  void process(Writer writer) throws SQLException {
    try {
      finish(writer, body.run(writer));
    } catch (OptionRefusedException e) {
      // A refused option has changed nothing, so only this request fails and the term goes on.
      future.completeExceptionally(e);
    }
  }

  /** The writer's own tasks, such as the result of a read, belong to their term. */
  @Override
  public boolean again() {
    return !tenant.equals(HOUSE);
  }

  @Override
  public void fail() {
    future.completeExceptionally(
        new IllegalStateException("the database has refused the commit of a change"));
  }
}
