package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.EngineUnavailableException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Work that is decided on the writer's thread, and answered with a value. The writer calls the
 * subclass's {@code process} method with the parts that it uses. That method either {@link
 * #finish}es the work, or starts a read whose end {@link #resume}s or finishes it.
 */
public abstract class WriterCommand<T> extends Command {
  public final CompletableFuture<T> future = new CompletableFuture<>();
  private T value;

  /**
   * Null unless the work is undecided, so that a work which outlives its term keeps no memory of
   * it.
   */
  private Processor processor;

  /** The writer that has taken the work from its inbox. */
  public interface Processor {
    void finished(WriterCommand<?> command);

    void resume(Command command);

    void abandon(WriterCommand<?> command);
  }

  public WriterCommand(UUID tenant, CommandKind kind) {
    super(tenant, kind);
  }

  public final void begin(Processor writer) {
    processor = writer;
  }

  public final boolean isWaiting() {
    return processor != null;
  }

  /** Processes the waiting work again from its start. */
  public final void resume() {
    processor.resume(this);
  }

  /** The same unless the request has timed out, for a work that may need any number of reads. */
  public final void resumeInTime() {
    if (future.isDone()) {
      abandon();
    } else {
      resume();
    }
  }

  /** Gives up the work, whose request has timed out or was refused. */
  public final void abandon() {
    processor.abandon(this);
    processor = null;
  }

  /** Ends the processing; the value is given out once the open commit is durable. */
  public final void finish(T value) {
    this.value = value;
    processor.finished(this);
    processor = null;
  }

  @Override
  public void respond() {
    future.complete(value);
  }

  @Override
  public void refuse(EngineUnavailableException why) {
    future.completeExceptionally(why);
  }

  @Override
  public boolean again() {
    processor = null;
    return true;
  }

  /** Refused rows of management are the broker's fault, so its caller gets no refusal to retry. */
  @Override
  public void fail() {
    if (kind() == CommandKind.MAINT) {
      future.completeExceptionally(
          new IllegalStateException("the database has refused the commit"));
    } else {
      super.fail();
    }
  }
}
