package dev.queencell.broker.features.browse;

import dev.queencell.broker.writer.Simulation;
import java.util.UUID;

/**
 * Runs the real {@link JobLookup} in a simulation.
 *
 * @param meanwhile runs in the middle of a lookup, before the row of an offloaded job is read
 */
public record SimulatedJobs(Simulation simulation, Runnable meanwhile) {
  public SimulatedJobs(Simulation simulation) {
    this(simulation, () -> {});
  }

  /** A job's state for a group, such as {@code waiting} or {@code retrying #2}. */
  public String state(UUID tenant, String queue, String partition, String id, String group) {
    var rows = new MemoryJobRows(simulation.storage, meanwhile);
    var lookup = new JobLookup(simulation.engine().calls(), rows);
    var result = lookup.find(tenant, queue, partition, id, null);
    var job = result.job();
    if (job == null) {
      return result.complete() ? "unknown" : "unknown, incomplete";
    }
    var state = job.states().of(group).state();
    return state.stage().wireName() + (state.attempts() == null ? "" : " #" + state.attempts());
  }
}
