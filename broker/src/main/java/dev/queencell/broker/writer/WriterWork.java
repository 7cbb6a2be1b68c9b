package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Work that decides for itself on the memory of the writer, and is answered with a value. */
abstract class WriterWork<T> extends Work {
  final CompletableFuture<T> future = new CompletableFuture<>();
  private T value;

  WriterWork(UUID tenant) {
    super(tenant);
  }

  /** Decides, changes the writer's memory and its open commit. */
  abstract void process(Writer writer) throws SQLException;

  /** Ends the processing; the value is given out once the open commit is durable. */
  final void finish(Writer writer, T value) {
    this.value = value;
    writer.dedup.release(this);
    writer.commit.answer(this);
  }

  @Override
  public void answer() {
    future.complete(value);
  }

  @Override
  public void refuse(EngineUnavailableException why) {
    future.completeExceptionally(why);
  }

  @Override
  public boolean again() {
    return true;
  }
}
