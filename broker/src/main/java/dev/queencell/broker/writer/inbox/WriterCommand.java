package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.EngineUnavailableException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * A command whose future completes with a value after the commit; all but pops are of this kind.
 * The writer calls {@link #begin}, and then the subclass's {@code process} method with the
 * components that it uses. That method either {@link #finish}es the command, or starts a database
 * read whose callback {@link #resume}s or finishes it.
 */
public abstract class WriterCommand<T> extends Command {
  public final CompletableFuture<T> future = new CompletableFuture<>();
  private T value;

  /** Null unless the command is undecided, so that it keeps no ended term's memory reachable. */
  private Processor processor;

  /** The callbacks by which a command has the writer finish, resume or release it. */
  public interface Processor {
    /** The command is decided, and gets its response after the open commit. */
    void finished(WriterCommand<?> command);

    void resume(Command command);

    /** Frees what is held for a waiting command, and sends no response. */
    void release(WriterCommand<?> command);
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

  /** Whether the request has ended without the command, as at its deadline. */
  public final boolean hasTimedOut() {
    return future.isDone();
  }

  public final void resume() {
    processor.resume(this);
  }

  /** The same unless the request has timed out, for a command that may need many reads. */
  public final void resumeUnlessTimedOut() {
    if (hasTimedOut()) {
      abandon();
    } else {
      resume();
    }
  }

  /** Gives up the command, whose request has timed out or was refused. */
  public final void abandon() {
    processor.release(this);
    processor = null;
  }

  /** Ends the processing; the value is returned once the open commit is durable. */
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
  public boolean prepareRetry() {
    processor = null;
    return true;
  }

  /** Refused rows of a management command are the broker's fault, so the error is not retryable. */
  @Override
  public void failAsRejected() {
    if (kind == CommandKind.MAINT) {
      future.completeExceptionally(
          new IllegalStateException("the database has refused the commit"));
    } else {
      super.failAsRejected();
    }
  }

  /** Whether it commits by itself. It then resumes in a later batch, not in a read's callback. */
  public boolean flushes() {
    return false;
  }
}
