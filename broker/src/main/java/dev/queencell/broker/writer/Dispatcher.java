package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.writer.ack.AckCommand;
import dev.queencell.broker.writer.admin.DeferredSweep;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.intake.PushCommand;
import dev.queencell.broker.writer.intake.ReplayCommand;
import dev.queencell.broker.writer.pop.PopCommand;
import dev.queencell.broker.writer.sqs.HandleCommand;
import dev.queencell.broker.writer.sqs.PopRepeat;
import dev.queencell.broker.writer.sqs.SqsMoveCommand;
import dev.queencell.broker.writer.sqs.SqsSendCommand;
import dev.queencell.broker.writer.tenant.Tenant;
import dev.queencell.platform.HttpProblem;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Hands each work to the room that decides it, and keeps the works that wait: for a read, for free
 * memory, or for their repetition. Used by the writer's thread.
 */
final class Dispatcher implements WriterCommand.Processor {
  private final WriterParts parts;

  private final ArrayDeque<Command> repeated = new ArrayDeque<>();

  /** The works that wait for a read or for room, so that the end of the term can refuse them. */
  private final Set<Command> held = new LinkedHashSet<>();

  Dispatcher(WriterParts parts) {
    this.parts = parts;
  }

  void process(Command work) throws SQLException {
    var refusal = parts.tenants.moveRefusal(work.tenant);
    refusal = refusal == null ? parts.residency.refusal(work.tenant) : refusal;
    if (refusal != null && refusal.isForLoad() && !refusal.isForFailedLoad()) {
      parts.counters.loadRefusals.increment();
    }
    if (refusal != null || work.lacksRoom(parts.disk)) {
      parts.dedup.release(work);
      work.refuse(refusal != null ? refusal : EngineUnavailableException.diskFull());
      return;
    }
    if (parts.lookups.holds(work, this::goOn)) {
      held.add(work);
      return;
    }
    try {
      if (work instanceof PopCommand pop) {
        if (pop.request.leaseId() != null) {
          parts.leases.releaseRepeated(pop.request);
        }
        parts.match.arrive(pop);
      } else {
        decide((WriterCommand<?>) work);
      }
      if (parts.tenants.state(work.tenant) == Tenant.State.LOADED) {
        parts.tenants.storeLimits(work.tenant, parts.commit.rows());
      }
    } catch (EngineUnavailableException e) {
      if (!e.isForMemory()) {
        throw e;
      }
      lacksMemory(work, e);
    }
  }

  /**
   * Holds a work that the ledger has no room for until the next pass, before which silent tenants
   * are unloaded. The work is refused once no further tenant can leave.
   */
  private void lacksMemory(Command work, EngineUnavailableException why) throws SQLException {
    if (work.lackedAtStep != parts.eviction.steps()) {
      work.lackedAtStep = parts.eviction.steps();
      held.add(work);
      parts.later.accept(() -> processHeld(work));
      return;
    }
    parts.counters.memoryRefusals.increment();
    if (work.settleForLess()) {
      process(work);
    } else {
      parts.dedup.release(work);
      work.refuse(why);
    }
  }

  private void decide(WriterCommand<?> work) throws SQLException {
    work.begin(this);
    try {
      dispatch(work);
    } catch (OptionRefusedException | HttpProblem e) {
      if (e instanceof HttpProblem problem && !problem.isLimited()) {
        throw e;
      }
      // These refusals have changed nothing, so only this request fails and the term goes on.
      parts.dedup.release(work);
      work.future.completeExceptionally(e);
      return;
    }
    if (work.isWaiting()) {
      held.add(work);
    }
  }

  /** Hands a work the parts that it uses. */
  private void dispatch(WriterCommand<?> work) throws SQLException {
    switch (work) {
      case PushCommand push ->
          push.process(
              parts.capCheck(), parts.appends, parts.directory, parts.growth, parts.reader);
      case AckCommand ack -> ack.process(parts.acks, parts.directory.formerIds);
      case SqsSendCommand send ->
          send.process(
              parts.appends,
              parts.directory,
              parts.growth,
              parts.entries,
              parts.commit.nowMicros());
      case HandleCommand byHandles -> byHandles.process(parts.directory, parts.history);
      case WriterTask<?> task -> task.process(parts);
      case TransactionCommand transaction -> {
        var context =
            new ParticipantContext(
                work,
                parts.commit,
                parts.encryption,
                parts.directory,
                parts.growth,
                parts.entries,
                parts.appends,
                parts.streamAcks,
                parts.tenants);
        transaction.process(
            parts.capCheck(),
            context,
            parts.appends,
            parts.directory,
            parts.acks,
            parts.history,
            parts.answers);
      }
      case PopRepeat repeat ->
          repeat.process(parts.commit, parts.leases, parts.reader, parts.answers);
      case SqsMoveCommand move -> move.process(parts.appends, parts.directory, parts.growth);
      case ReplayCommand replay ->
          replay.process(
              parts.capCheck(), parts.appends, parts.directory, parts.growth, parts.commit);
      case DeferredSweep sweep -> sweep.process(parts.directory, parts.cursors);
      default ->
          throw new IllegalArgumentException("no handler for the command " + work.getClass());
    }
  }

  @Override
  public void finished(WriterCommand<?> work) {
    if (!held.isEmpty()) {
      held.remove(work);
    }
    parts.dedup.release(work);
    parts.commit.answer(work);
  }

  @Override
  public void abandon(WriterCommand<?> work) {
    held.remove(work);
    parts.dedup.release(work);
  }

  @Override
  public void resume(WriterCommand<?> work) {
    goOn(work);
  }

  private void goOn(Command work) {
    if (work instanceof WriterTask<?> task && task.flushes) {
      held.remove(work);
      repeated.add(work);
    } else {
      processHeld(work);
    }
  }

  private void processHeld(Command work) {
    held.remove(work);
    try {
      process(work);
    } catch (SQLException e) {
      throw new IllegalStateException("a command flushed the commit after it had waited", e);
    }
  }

  /** Queues an earlier term's work for a commit of its own; call before the thread starts. */
  void repeat(Command work) {
    repeated.add(work);
  }

  /** The first work to repeat whose tenant passes a test; null for none. */
  Command nextRepeated(Predicate<UUID> isServed) {
    return repeated.isEmpty()
        ? null
        : repeated.stream().filter(work -> isServed.test(work.tenant)).findFirst().orElse(null);
  }

  boolean isWaitedFor(UUID tenant) {
    return parts.discovery.hasWaiting(tenant) || waitingOf(tenant).findAny().isPresent();
  }

  Stream<Command> waitingOf(UUID tenant) {
    return Stream.concat(held.stream(), repeated.stream())
        .filter(work -> work.tenant.equals(tenant));
  }

  /** Takes the first work to repeat whose tenant need not be loaded first; null for none. */
  Command takeRepeated() {
    var work = nextRepeated(parts.residency::request);
    repeated.remove(work);
    return work;
  }

  /** All works that wait here, as a new list. */
  List<Command> waiting() {
    var waiting = new ArrayList<>(repeated);
    waiting.addAll(held);
    return waiting;
  }
}
