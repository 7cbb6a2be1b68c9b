package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.DeadLetterCommands.Letter;
import dev.queencell.broker.engine.DeadLetterCommands.Row;
import dev.queencell.broker.engine.DeadLetterCommands.Step;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.store.ReplayJob;
import dev.queencell.broker.store.Slice;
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
 * Lets request threads delete and replay dead letters (messages that a group gave up on). The
 * caller reads the rows and runs the command under a per-tenant lock, its {@linkplain #inTurn
 * turn}, so the rows are still current when the writer decides. A call returns after its commit.
 * The lock and this object end with the term. Thread-safe; throws like {@link Engine}.
 */
public record DeadLetterCalls(Term term) {
  private static final long TURN_MS_MAX = 15_000;

  private boolean hasQueue(long queueId) {
    return term.queues.find(queueId) != null;
  }

  /** Decrypts a letter's stored payload or headers, if they are encrypted; null stays null. */
  public Slice opened(Slice stored) {
    return term.parts.encryption.opened(stored);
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
   * Appends a letter's message and removes its row: both or neither. The reason is {@code
   * PARTICIPANT} when the row is gone with its queue. The storage quota does not apply, since the
   * message takes the letter's place.
   */
  public Transactions.Outcome replay(UUID tenant, Transactions.Push push, Row row, QueueCaps caps) {
    var request = new Transactions.Request(tenant, List.of(push), List.of(), caps.withoutStorage());
    var removal =
        new TransactionParticipant() {
          @Override
          public boolean decide(ParticipantContext context) {
            return hasQueue(row.queueId()); // False refuses the whole transaction.
          }

          @Override
          public void apply(ParticipantContext context) {
            term.parts.directory.remove(row);
          }
        };
    return TransactionCalls.execute(request, removal, term);
  }

  /** One step of a bulk replay (a job): moves its letters in order, until one meets an obstacle. */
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

  /** Returns when every action that is now {@code inTurn} has ended, by taking each lock once. */
  public void awaitTurns() {
    term.deadLetterTurns.holders().forEach(tenant -> inTurn(tenant, () -> true));
  }

  /** Returns when the writer has done or refused all commands that a tenant has queued. */
  public void awaitQueuedCommand(UUID tenant) {
    try {
      term.call(tenant, _ -> true); // An empty task, which queues behind them.
    } catch (EngineUnavailableException e) {
      if (!e.isForMove() && !e.isForLoad()) { // Those refusals hit the earlier commands too.
        throw e;
      }
    }
  }

  /** Runs something while nobody else removes the tenant's dead letters. */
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
      // A command that timed out may still be queued, so an empty task behind it ends the turn.
      var _ = term.ask(tenant, writer -> true).whenComplete((done, failure) -> turn.end());
      throw e;
    }
  }
}
