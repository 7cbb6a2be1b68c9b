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
 * Routes each command to the handler that decides it, and keeps the commands that wait for a
 * database read, for free memory, or for a retry. Used by the writer thread.
 */
final class CommandDispatcher implements WriterCommand.Processor {
  /** A command that may use any of the writer's components. */
  interface Unrestricted {
    void process(WriterParts parts) throws SQLException;
  }

  private final WriterParts parts;

  private final ArrayDeque<Command> repeated = new ArrayDeque<>();

  /** The commands that wait for a read or for memory; the end of the term refuses them. */
  private final Set<Command> held = new LinkedHashSet<>();

  CommandDispatcher(WriterParts parts) {
    this.parts = parts;
  }

  void process(Command command) throws SQLException {
    var refusal = parts.tenants.moveRefusal(command.tenant);
    refusal = refusal == null ? parts.residency.refusal(command.tenant) : refusal;
    if (refusal != null && refusal.isForLoad() && !refusal.isForFailedLoad()) {
      parts.counters.loadRefusals.increment();
    }
    if (refusal != null || command.lacksCapacity(parts.disk)) {
      parts.dedup.release(command);
      command.refuse(refusal != null ? refusal : EngineUnavailableException.diskFull());
      return;
    }
    if (parts.lookups.holds(command, this::resume)) {
      held.add(command);
      return;
    }
    try {
      if (command instanceof PopCommand pop) {
        if (pop.request.leaseId() != null) {
          parts.leases.releaseRepeated(pop.request);
        }
        parts.match.arrive(pop);
      } else {
        decide((WriterCommand<?>) command);
      }
      if (parts.tenants.state(command.tenant) == Tenant.State.LOADED) {
        parts.tenants.storeLimits(command.tenant, parts.commit.rows());
      }
    } catch (EngineUnavailableException e) {
      if (!e.isForMemory()) {
        throw e;
      }
      lacksMemory(command, e);
    }
  }

  /**
   * Holds a command that exceeds the memory budget until the next pass, before which idle tenants
   * are unloaded. The command is refused once no further tenant can be unloaded.
   */
  private void lacksMemory(Command command, EngineUnavailableException why) throws SQLException {
    if (command.lackMemoryAt(parts.eviction.steps())) {
      held.add(command);
      parts.commit.later(() -> processHeld(command));
      return;
    }
    parts.counters.memoryRefusals.increment();
    if (command.settleForLess()) {
      process(command);
    } else {
      parts.dedup.release(command);
      command.refuse(why);
    }
  }

  private void decide(WriterCommand<?> command) throws SQLException {
    command.begin(this);
    try {
      dispatch(command);
    } catch (OptionRefusedException | HttpProblem e) {
      if (e instanceof HttpProblem problem && !problem.isLimited()) {
        throw e;
      }
      // These refusals have changed nothing, so only this request fails and the term goes on.
      parts.dedup.release(command);
      command.future.completeExceptionally(e);
      return;
    }
    if (command.isWaiting()) {
      held.add(command);
    }
  }

  /** Calls a command's handler with the parts that it uses. */
  private void dispatch(WriterCommand<?> command) throws SQLException {
    switch (command) {
      case PushCommand push ->
          push.process(parts.capCheck, parts.appends, parts.directory, parts.growth, parts.reader);
      case AckCommand ack -> ack.process(parts.acks, parts.directory.formerIds);
      case SqsSendCommand send ->
          send.process(
              parts.appends,
              parts.directory,
              parts.growth,
              parts.entries,
              parts.commit.nowMicros());
      case HandleCommand byHandles -> byHandles.process(parts.directory, parts.history);
      case Unrestricted any -> any.process(parts);
      case PopRepeat repeat ->
          repeat.process(parts.commit, parts.leases, parts.reader, parts.shares.responses);
      case SqsMoveCommand move -> move.process(parts.appends, parts.directory, parts.growth);
      case ReplayCommand replay ->
          replay.process(
              parts.capCheck, parts.appends, parts.directory, parts.growth, parts.commit);
      case DeferredSweep sweep -> sweep.process(parts.directory, parts.cursors);
      default ->
          throw new IllegalArgumentException("no handler for the command " + command.getClass());
    }
  }

  @Override
  public void finished(WriterCommand<?> command) {
    if (!held.isEmpty()) {
      held.remove(command);
    }
    parts.dedup.release(command);
    parts.commit.respond(command);
  }

  @Override
  public void abandon(WriterCommand<?> command) {
    held.remove(command);
    parts.dedup.release(command);
  }

  @Override
  public void resume(Command command) {
    if (command instanceof WriterTask<?> task && task.flushes) {
      held.remove(command);
      repeated.add(command);
    } else {
      processHeld(command);
    }
  }

  private void processHeld(Command command) {
    held.remove(command);
    try {
      process(command);
    } catch (SQLException e) {
      throw new IllegalStateException("a command flushed the commit after it had waited", e);
    }
  }

  /** Queues an earlier term's command for a commit of its own; call before the thread starts. */
  void repeat(Command command) {
    repeated.add(command);
  }

  /** The first command to retry whose tenant passes a test; null for none. */
  Command nextRepeated(Predicate<UUID> isServed) {
    return repeated.isEmpty()
        ? null
        : repeated.stream()
            .filter(command -> isServed.test(command.tenant))
            .findFirst()
            .orElse(null);
  }

  boolean isWaitedFor(UUID tenant) {
    return parts.discovery.hasWaiting(tenant) || waitingOf(tenant).findAny().isPresent();
  }

  Stream<Command> waitingOf(UUID tenant) {
    return Stream.concat(held.stream(), repeated.stream())
        .filter(command -> command.tenant.equals(tenant));
  }

  /** Takes the first command to retry whose tenant need not be loaded first; null for none. */
  Command takeRepeated() {
    var command = nextRepeated(parts.residency::request);
    repeated.remove(command);
    return command;
  }

  List<Command> waiting() {
    var waiting = new ArrayList<>(repeated);
    waiting.addAll(held);
    return waiting;
  }
}
