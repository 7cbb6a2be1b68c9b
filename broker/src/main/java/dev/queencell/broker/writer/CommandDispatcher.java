package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.writer.dedup.DedupWindows;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.inbox.WaitingCommands;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.pop.PopCommand;
import dev.queencell.broker.writer.queue.EngineCounters;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.residency.Eviction;
import dev.queencell.broker.writer.residency.Residency;
import dev.queencell.broker.writer.tenant.Tenant;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.HttpProblem;
import java.sql.SQLException;
import java.util.function.Consumer;

/**
 * Takes each command from the writer's loop to its handler. It refuses a command whose tenant moves
 * or can't be loaded, or that needs space on a full disk. One that needs a read or free memory runs
 * again later; until then it is held in {@code waiting}, where the term's end can refuse it.
 */
record CommandDispatcher(
    OpenCommit commit,
    Tenants tenants,
    Residency residency,
    Eviction eviction,
    Disk disk,
    EngineCounters counters,
    WaitingCommands waiting,
    Prefetch prefetch,
    DedupWindows dedup,
    Handler handler)
    implements WriterCommand.Processor {
  interface Handler {
    void handle(Command command) throws SQLException;
  }

  /** Brings the partitions that a command names into memory, so that no handler has to. */
  interface Prefetch {
    /** Whether the command must wait for that; it is then resumed. */
    boolean holds(Command command, Consumer<Command> resume);
  }

  void process(Command command) throws SQLException {
    var refusal = refusal(command);
    if (refusal != null) {
      refuse(command, refusal);
      return;
    }
    if (prefetch.holds(command, this::resume)) {
      waiting.hold(command);
      return;
    }
    try {
      if (command instanceof PopCommand) {
        handler.handle(command); // A pop is no WriterCommand: it parks, or is served in this pass.
      } else {
        decide((WriterCommand<?>) command);
      }
      if (tenants.state(command.tenant) == Tenant.State.LOADED) {
        tenants.storeChangedLimits(command.tenant, commit.rows());
      }
    } catch (EngineUnavailableException e) {
      if (!e.isForMemory()) {
        throw e;
      }
      lacksMemory(command, e);
    }
  }

  private EngineUnavailableException refusal(Command command) {
    var refusal = tenants.moveRefusal(command.tenant);
    refusal = refusal == null ? residency.refusal(command.tenant) : refusal;
    boolean lacksMemoryToLoad =
        refusal != null && refusal.isForLoad() && !refusal.isForFailedLoad();
    if (lacksMemoryToLoad) {
      counters.loadRefusals.increment();
    }
    return refusal == null && command.lacksDiskSpace(disk)
        ? EngineUnavailableException.diskFull()
        : refusal;
  }

  private void refuse(Command command, EngineUnavailableException why) {
    dedup.unpinKeys(command);
    command.refuse(why);
  }

  /**
   * Holds a command that exceeds the memory budget until the next pass, before which idle tenants
   * are unloaded. The command is refused once no further tenant can be unloaded.
   */
  private void lacksMemory(Command command, EngineUnavailableException why) throws SQLException {
    boolean mayFindMemory = command.lackMemoryAt(eviction.steps());
    if (mayFindMemory) {
      waiting.hold(command);
      commit.later(() -> processHeld(command));
      return;
    }
    counters.memoryRefusals.increment();
    if (command.settleForLess()) {
      process(command);
    } else {
      refuse(command, why);
    }
  }

  private void decide(WriterCommand<?> command) throws SQLException {
    command.begin(this);
    try {
      handler.handle(command);
    } catch (OptionRefusedException | HttpProblem e) {
      if (e instanceof HttpProblem problem && !problem.isLimited()) {
        throw e; // It names no exceeded limit, so it is a fault, and ends the term.
      }
      // These refusals have changed nothing, so only this request fails and the term goes on.
      dedup.unpinKeys(command);
      command.future.completeExceptionally(e);
      return;
    }
    if (command.isWaiting()) {
      waiting.hold(command);
    }
  }

  @Override
  public void finished(WriterCommand<?> command) {
    release(command);
    commit.respondWhenDurable(command);
  }

  @Override
  public void release(WriterCommand<?> command) {
    waiting.release(command);
    dedup.unpinKeys(command);
  }

  @Override
  public void resume(Command command) {
    if (command instanceof WriterCommand<?> task && task.flushes()) {
      waiting.release(command);
      waiting.repeat(command); // It commits by itself, which a read's callback must not do.
    } else {
      processHeld(command);
    }
  }

  private void processHeld(Command command) {
    waiting.release(command);
    try {
      process(command);
    } catch (SQLException e) {
      throw new IllegalStateException("a command flushed the commit after it had waited", e);
    }
  }
}
