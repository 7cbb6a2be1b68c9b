package dev.queencell.broker.features.browse;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.LogCalls;
import java.time.Instant;
import java.util.UUID;

/**
 * Answers what has become of one job: a {@link JobSearch} finds its offset, and {@link JobStates}
 * says where each group stands. Creates and changes nothing. Thread-safe.
 */
record JobLookup(WriterCalls calls, JobRows rows) {
  /** A stored job. */
  record Job(PartitionState partition, JobState.Stored stored, JobStates states) {}

  /**
   * The outcome of a lookup.
   *
   * @param job null when it was not found
   * @param complete false if the job was not found, and a bound has ended the search
   */
  record Result(Job job, boolean complete, long searchedBytes) {}

  /**
   * Looks a job up.
   *
   * @param sentAt null for unknown
   */
  Result find(UUID tenant, String queue, String partition, String transactionId, Instant sentAt) {
    var logs = new LogCalls(calls);
    var log = logs.ofJobs(tenant, queue, partition).orElse(null);
    if (log == null) {
      return new Result(null, true, 0);
    }
    var search = new JobSearch(rows, log, calls.timeline(), transactionId);
    var job =
        search
            .find(sentAt)
            .flatMap(stored ->
                JobStates.read(logs, rows, tenant, log.partition(), stored)
                    .map(states -> new Job(log.partition(), stored, states)))
            .orElse(null);
    boolean complete = job != null || search.segments.isComplete();
    return new Result(job, complete, search.segments.searchedBytes());
  }
}
