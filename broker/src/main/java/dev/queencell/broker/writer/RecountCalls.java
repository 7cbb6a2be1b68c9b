package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Answers;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.share.RecountWaits;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.state.PagedChange;
import dev.queencell.broker.writer.state.PagedChanges;
import dev.queencell.broker.writer.state.Queue;
import dev.queencell.platform.HttpProblem;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs a command that changes a whole queue, and may have to wait for a recount first. That wait
 * has no deadline, so the change is completed also if its client has timed out. Thread-safe.
 */
record RecountCalls(WriterCalls calls) {
  /** Like {@link WriterTask.Steps}; runs again from its start after the gate has held it. */
  interface Steps<T> {
    void run(WriterParts writer, WriterCommand<T> work, Gate gate) throws SQLException;
  }

  /** Holds one command until its change is ready. Used by the writer's thread. */
  record Gate(WriterCommand<?> work, RecountWaits.Ticket ticket, AtomicBoolean waited) {
    boolean hasWaited() {
      return waited.get();
    }

    /** Whether the change may be made now. Otherwise the command waits, or has been refused. */
    boolean admitOrHold(Queue queue, PagedChange change) {
      var changes = new PagedChanges(queue.pagedOut);
      if (changes.isReady(change)) {
        return true;
      }
      if (reserveOrRefuse()) {
        changes.enqueue(change, waited.getAndSet(true), isCancelled -> resume(queue, isCancelled));
      }
      return false;
    }

    /** Whether the bound on waiting commands allows this one. Otherwise the command is refused. */
    boolean reserveOrRefuse() {
      boolean isAllowed = ticket.tryTake();
      if (!isAllowed) {
        refuse(
            new HttpProblem(
                429,
                "too many seeks, group deletions and option changes are in progress; retry later",
                "rate_limited",
                1));
      }
      return isAllowed;
    }

    private void resume(Queue queue, boolean isCancelled) {
      if (isCancelled && !queue.charge.isReleased()) {
        refuse(new EngineUnavailableException("the cluster is being moved or unloaded", null));
      } else {
        work.resume();
      }
    }

    void refuse(RuntimeException why) {
      work.abandon();
      work.future.completeExceptionally(why);
    }
  }

  <T> T run(UUID tenant, Steps<T> steps) {
    return Answers.await(start(tenant, steps));
  }

  <T> CompletableFuture<T> start(UUID tenant, Steps<T> steps) {
    var ticket = calls.shares().recountWaits.open(tenant);
    var waited = new AtomicBoolean();
    WriterTask.Steps<T> gated =
        (writer, work) -> steps.run(writer, work, new Gate(work, ticket, waited));
    // A task that may flush the commit is resumed in a pass of its own.
    return calls
        .submit(tenant, () -> new WriterTask<>(tenant, gated).flushing(), waited::get)
        .whenComplete((_, _) -> ticket.close());
  }
}
