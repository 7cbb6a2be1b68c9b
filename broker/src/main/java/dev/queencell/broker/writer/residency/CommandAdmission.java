package dev.queencell.broker.writer.residency;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.store.Disk;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.queue.EngineCounters;
import dev.queencell.broker.writer.tenant.Tenants;

/**
 * Decides whether a command is refused because its tenant moves or is not loaded, or because the
 * disk or the memory is full. Used by the writer thread.
 */
public record CommandAdmission(
    Tenants tenants, Residency residency, Eviction eviction, Disk disk, EngineCounters counters) {

  /** Why a command is refused before its handler sees it; null when it is not. */
  public EngineUnavailableException refusal(Command command) {
    var refusal = tenants.moveRefusal(command.tenant);
    refusal = refusal == null ? residency.refusal(command.tenant) : refusal;
    if (refusal != null && refusal.isForLoad() && !refusal.isForFailedLoad()) {
      counters.loadRefusals.increment();
    }
    return refusal == null && command.lacksCapacity(disk)
        ? EngineUnavailableException.diskFull()
        : refusal;
  }

  /** Whether a command that lacks memory may wait for tenants to be unloaded; counts a refusal. */
  public boolean mayWaitForMemory(Command command) {
    if (command.lackMemoryAt(eviction.steps())) {
      return true;
    }
    counters.memoryRefusals.increment();
    return false;
  }
}
