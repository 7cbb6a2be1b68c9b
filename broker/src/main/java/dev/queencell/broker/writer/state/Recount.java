package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.writer.state.PagedSums.Tally;
import java.util.Comparator;
import java.util.Set;

/**
 * Counts the {@link PagedSums} that a change of the whole queue has left unknown, in steps along
 * the order of last writes. PostgreSQL adds up the partitions whose backlog follows from their own
 * row, so only the other partitions are read with their cursors.
 */
public final class Recount {
  /** The groups whose backlog is unknown. */
  final Set<Group> groups;

  /** The stored bytes are unknown. */
  final boolean countsBytes;

  /** The sums of the partitions up to {@link #after}. */
  final PagedSums sums = new PagedSums();

  /** Another group's backlog has changed since the start, so the queue's must be found anew. */
  boolean isQueueBacklogOutdated;

  private final boolean countsQueueBacklog;

  /** These groups have read nothing of the partitions that PostgreSQL adds up. */
  private final Set<Group> replaying;

  private final PagedRows.Summable summable;
  private Position after;

  Recount(PagedOut paged, Set<Group> groups, boolean countsQueueBacklog, boolean countsBytes) {
    this.groups = groups;
    this.countsQueueBacklog = countsQueueBacklog;
    this.countsBytes = countsBytes;
    replaying = groups.isEmpty() ? paged.recounts.laggingGroups() : groups;
    summable = summable(paged, replaying);
    after =
        countsBytes || (countsQueueBacklog && !paged.sums.hasReaderOfAll())
            ? Position.START
            : (countsQueueBacklog ? paged.recounts.laggingGroups() : groups)
                .stream()
                    .map(paged::backlogAfter)
                    .min(Comparator.naturalOrder())
                    .orElse(Position.END);
  }

  /**
   * Selects the partitions that the last seek of each replaying group has rewound to their
   * beginning. Without such groups, no partition that is read has a backlog.
   */
  private static PagedRows.Summable summable(PagedOut paged, Set<Group> replaying) {
    long beforeEpoch = replaying.isEmpty() && !paged.sums.hasReaderOfAll() ? 0 : paged.epoch;
    long sinceMicros = 0;
    for (var group : replaying) {
      var seek = paged.of(group).lastSeek();
      beforeEpoch = Math.min(beforeEpoch, seek == null ? 0 : seek.epoch());
      sinceMicros = Math.max(sinceMicros, seek == null ? 0 : seek.sinceMicros());
    }
    return new PagedRows.Summable(paged.purgedEpoch, beforeEpoch, sinceMicros);
  }

  /** The position after which the next step begins. */
  public Position after() {
    return after;
  }

  public PagedRows.Summable summable() {
    return summable;
  }

  void advance(PagedRows.Sum sum) {
    var tally = new Tally(sum.partitions(), sum.partitions(), sum.messages(), 0, sum.bytes());
    sums.addUnread(tally, replaying);
    after = sum.next();
  }

  /** Follows a partition that is paged out (1) or in (-1) between two steps. */
  void follow(Partition partition, int sign) {
    if (new Position(partition.writtenMicros(), partition.name).compareTo(after) <= 0) {
      sums.count(partition, sign);
    }
  }

  /** Replaces the unknown sums, after the last step. */
  void publish(PagedSums published) {
    groups.forEach(group -> published.backlogByGroup.put(group, sums.backlogOf(group)));
    if (countsQueueBacklog && !isQueueBacklogOutdated) {
      published.backlog = sums.backlog;
    }
    if (countsBytes) {
      published.stored = published.stored.withBytes(sums.stored.bytes());
    }
  }
}
