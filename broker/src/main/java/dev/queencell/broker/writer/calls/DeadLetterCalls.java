package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.DeadLetterCommands.Letter;
import dev.queencell.broker.engine.DeadLetterCommands.Row;
import dev.queencell.broker.engine.DeadLetterCommands.Step;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.storage.ReplayJob;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterTask;
import dev.queencell.broker.writer.push.ReplayCommand;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Lets other threads delete and replay dead letters. A replay appends the message to a queue again.
 * Thread-safe; throws like {@link Engine}.
 *
 * <p>The caller reads the letters' rows from the database, and the writer trusts that they still
 * exist. Two requests that read the same row would replay it twice. So a caller holds its tenant's
 * lock ({@link #inTurn}) from the read until its call here returns, which is after the commit. The
 * locks belong to one term, and so does this object.
 */
public record DeadLetterCalls(Term term) {
  private static final long TURN_MS_MAX = 15_000;

  private boolean hasQueue(long queueId) {
    return term.queues.find(queueId) != null;
  }

  /** Decrypts a letter's stored payload or headers, if they are encrypted; null stays null. */
  public Slice opened(Slice stored) {
    return term.parts.encryption.decrypted(stored);
  }

  /** Removes rows of one queue; returns how many, or 0 if they are gone with their queue. */
  public int remove(UUID tenant, List<Row> rows) {
    WriterTask.Body<Integer> removal =
        writer -> {
          if (!hasQueue(rows.getFirst().queueId())) {
            return 0;
          }
          rows.forEach(writer.directory::remove);
          return rows.size();
        };
    return rows.isEmpty() ? 0 : term.call(tenant, removal);
  }

  /**
   * Appends a letter's message and removes its row: both or neither. If the row is gone with its
   * queue, the outcome is a refusal with the reason {@code PARTICIPANT}. The storage quota does not
   * apply, since the message takes the letter's place.
   */
  public Transactions.Outcome replay(UUID tenant, Transactions.Push push, Row row, QueueCaps caps) {
    var request = new Transactions.Request(tenant, List.of(push), List.of(), caps.withoutStorage());
    var removal =
        new TransactionParticipant() {
          @Override
          public boolean decide(ParticipantContext context) {
            return hasQueue(row.queueId());
          }

          @Override
          public void apply(ParticipantContext context) {
            term.parts.directory.remove(row);
          }
        };
    return TransactionCalls.execute(request, removal, term);
  }

  /** Replays the next letters of a bulk replay (a job) in order, until one can't be replayed. */
  public Step step(ReplayJob job, List<Letter> letters) {
    return WriterCalls.joined(term.start(new ReplayCommand(job, letters, QueueCaps.NONE)));
  }

  /** Stores a new job, and creates its destination queue, by a step without letters. */
  public ReplayJob beginJob(ReplayJob job, QueueCaps caps) {
    return WriterCalls.joined(term.start(new ReplayCommand(job, List.of(), caps))).job();
  }

  /** Stores the final state of a job that has ended. */
  public ReplayJob writeJob(ReplayJob job) {
    return step(job, List.of()).job();
  }

  /** Waits for all present holders of a lock, so that a job that is being started has its row. */
  public void awaitTurns() {
    term.deadLetterTurns.holders().forEach(tenant -> inTurn(tenant, () -> true));
  }

  /** Waits for a tenant's queued commands: a replay from the previous term holds no lock. */
  public void awaitQueuedCommand(UUID tenant) {
    try {
      WriterCalls.joined(term.takeEmptyTurn(tenant));
    } catch (EngineUnavailableException e) {
      if (!e.isForMove() && !e.isForLoad()) { // Else the earlier commands were refused as well.
        throw e;
      }
    }
  }

  /** Runs an action under the tenant's lock (its {@code turn}, unrelated to the writer's turns). */
  public <T> T inTurn(UUID tenant, Supplier<T> action) {
    var granted = term.deadLetterTurns.await(tenant, TURN_MS_MAX);
    var turn =
        granted.orElseThrow(
            () -> new EngineUnavailableException("too many dead letters are being moved", null));
    try {
      var value = action.get();
      turn.end();
      return value;
    } catch (RuntimeException | Error e) {
      // A command that timed out may still run, so the lock is held until a task behind it ends.
      var _ = term.takeEmptyTurn(tenant).whenComplete((done, failure) -> turn.end());
      throw e;
    }
  }
}
