package dev.queencell.broker.features.browse;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.features.browse.JobRows.Letter;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.calls.LogCalls;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * The states of one stored job for all consumer groups. It is read from the groups' cursors, then
 * from the rows of offloaded messages, and last from the dead letters. The commit that completes a
 * failed job also files its dead letter, so in that order the job never reads as finished between
 * the two.
 *
 * @param undelivered the job's state for a group that does not read its partition yet
 * @param byGroup the groups that read the partition or have a dead letter of the job, oldest first
 */
record JobStates(JobState undelivered, Map<String, Entry> byGroup) {
  /** A row goes only when its job ends, so the second round almost always succeeds. */
  private static final int ROUNDS_MAX = 4;

  /**
   * A job's state for one group.
   *
   * @param group null when no group reads the job
   * @param letter null unless the job is dead
   * @param lastError null unless the job is pending, and the broker remembers why it last failed
   */
  record Entry(String group, JobState state, Letter letter, String lastError) {
    /** The fields {@code state}, {@code attempts} and {@code nextAttemptAt}. */
    Document document(Timeline timeline) {
      long nextMicros = state.nextAttemptMicros();
      return Document.of("state", state.stage().wireName())
          .put("attempts", state.attempts())
          .put("nextAttemptAt", nextMicros == 0 ? null : timeline.instant(nextMicros));
    }
  }

  /** Reads the states of a job; empty when the job has been removed since it was found. */
  static Optional<JobStates> read(
      LogCalls logs, JobRows rows, UUID tenant, PartitionState partition, JobState.Stored job) {
    for (int round = 0; round < ROUNDS_MAX; round++) {
      var snapshot = logs.job(tenant, PartitionId.of(partition.uuid()), job).orElse(null);
      if (snapshot == null) {
        return Optional.empty();
      }
      var byGroup = withOffloaded(snapshot, rows, partition.id(), job.offset());
      if (byGroup.size() == snapshot.groups().size()) {
        for (var letter : rows.letters(partition.id(), job.offset())) {
          byGroup.put(letter.group(), new Entry(letter.group(), JobState.DEAD, letter, null));
        }
        return Optional.of(new JobStates(snapshot.undelivered(), byGroup))
            .filter(states -> snapshot.hasSegment() || states.isHeld());
      }
    }
    throw new EngineUnavailableException("the job changed while it was read", null);
  }

  /** The groups' states. Leaves out a group whose row has been deleted since the snapshot. */
  private static Map<String, Entry> withOffloaded(
      JobState.Snapshot snapshot, JobRows rows, long partitionId, long offset) {
    var offloaded =
        snapshot.groups().stream()
            .filter(group -> group.state() == null)
            .map(JobState.OfGroup::groupId)
            .toList();
    var inRows = new LinkedHashMap<Long, JobState>();
    if (!offloaded.isEmpty()) {
      for (var row : rows.open(partitionId, offloaded, offset)) {
        inRows.put(row.groupId(), row.stateAt(snapshot.nowMicros()));
      }
    }
    var byGroup = new LinkedHashMap<String, Entry>();
    for (var group : snapshot.groups()) {
      var state = inRows.getOrDefault(group.groupId(), group.state());
      if (state != null) {
        byGroup.put(group.group(), new Entry(group.group(), state, null, group.lastError()));
      }
    }
    return byGroup;
  }

  /** Whether a group keeps the job without its segment, as a copy or a dead letter. */
  private boolean isHeld() {
    return byGroup.values().stream().anyMatch(entry -> !entry.state.equals(JobState.FINISHED));
  }

  /** Each group's newest dead letter of the job. */
  List<Letter> letters() {
    return byGroup.values().stream().map(Entry::letter).filter(Objects::nonNull).toList();
  }

  /** The state for a group; for null, that of the group whose {@link JobState.Stage} is first. */
  Entry of(String group) {
    return byGroup.values().stream()
        .filter(entry -> group == null || entry.group.equals(group))
        .min(Comparator.comparing(entry -> entry.state.stage()))
        .orElse(new Entry(null, undelivered, null, null));
  }
}
