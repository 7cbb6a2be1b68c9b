package dev.queencell.broker.writer.pop;

import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Rotation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks the database reads that a pop waits for, so that it does not return a small batch while
 * more is stored. Each try to serve the pop that starts reads is a <em>round</em>. The pop takes
 * nothing until a try finds all its messages in memory. After a bounded number of rounds, or at its
 * deadline, it takes what is there.
 */
final class PopReads implements Rotation.Reads {
  private static final int ROUNDS_MAX = 64;

  private Set<GroupCursor> cursors; // Those of all rounds; null before the first.

  private Set<GroupCursor> newestRound = Set.of();

  /** For each group, the width that autopilot chose before the pop had to wait. */
  private Map<Group, Integer> widths = Map.of();

  /** The groups that were seeding or at the open limit when a discovery pop began its reads. */
  List<Group> skipped = List.of();

  private long sinceMicros; // When the first round began.

  /** The pop waits for its group's {@link Rotation} to find the next partitions. */
  boolean awaitsRotation;

  /** The time of the last wakeup that was set to end such a wait. */
  long wakeupMicros;

  private int rounds;

  /** The pop's deadline has come, so it waits for no further read. */
  private boolean hadLastCall;

  @Override
  public boolean mayWaitForMore() {
    return rounds < ROUNDS_MAX && !hadLastCall;
  }

  /** True if the pop waits for its rotation, until {@code untilMicros}; 0 means no wait. */
  boolean awaitRotation(Group group, long untilMicros, WriterClock clock) {
    awaitsRotation = untilMicros != 0 && mayWaitForMore();
    if (awaitsRotation && wakeupMicros != untilMicros) {
      wakeupMicros = untilMicros;
      // Never cancelled: a needless mark of the group does no harm.
      var _ = clock.atMicros(untilMicros, () -> group.consumers.wakeQueueWidePops());
    }
    return awaitsRotation;
  }

  @Override
  public boolean haveBegun() {
    return rounds > 0;
  }

  /** Whether the pop has had a round, even one that has returned, or waits for its rotation. */
  boolean areAwaited() {
    return haveBegun() || awaitsRotation;
  }

  @Override
  public boolean areUnderWay() {
    return haveBegun() && !hadLastCall && newestRound.stream().anyMatch(GroupCursor::isFetching);
  }

  boolean haveEnded() {
    return haveBegun() && cursors.stream().noneMatch(GroupCursor::isFetching);
  }

  @Override
  public long sinceMicros(long nowMicros) {
    return haveBegun() ? sinceMicros : nowMicros;
  }

  /** Autopilot's width for a group before the reads; 0 for none. */
  int width(Group group) {
    return widths.getOrDefault(group, 0);
  }

  void addRound(Set<GroupCursor> reading, Map<Group, Integer> chosenWidths, long nowMicros) {
    if (rounds++ == 0) {
      cursors = new HashSet<>();
      sinceMicros = nowMicros;
      widths = new HashMap<>();
    }
    cursors.addAll(reading);
    widths.putAll(chosenWidths);
    newestRound = reading;
  }

  /** Stops the pop's waiting for reads; true when it was waiting for some. */
  boolean lastCall() {
    boolean waited = areAwaited() && !hadLastCall;
    hadLastCall |= waited;
    return waited;
  }

  /** Forgets all rounds, and releases their segments, which may stay in the tail cache. */
  void end(ColdReader reader) {
    if (haveBegun()) {
      cursors.stream().filter(each -> !each.isFetching()).forEach(reader::freeFetched);
      cursors = null;
      skipped = List.of();
      widths = Map.of();
      newestRound = Set.of();
      rounds = 0;
      hadLastCall = false;
    }
  }
}
