package dev.queencell.broker.writer.paging;

import dev.queencell.broker.store.PagedRows;
import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Partition;
import java.util.Comparator;
import java.util.List;

/**
 * Recomputes the totals of a queue's database-only partitions after a change, such as a seek to a
 * time, whose effect on them can't be calculated. Until it ends, the backlogs are upper bounds. It
 * scans in the order of last writes: PostgreSQL adds up the partitions whose backlog follows from
 * their own row, and the others are read with their groups' positions.
 */
final class Recount {
  /** What a recount covers; each scope includes the ones before it. */
  enum Scope {
    BACKLOGS, // The groups' and the queue's backlogs, after a placement or a group's deletion.
    /** The stored bytes, after new options, so the scan covers the finished partitions. */
    BYTES,
    /** What each group reads, after an upgrade from 0.7, so every partition is built. */
    READERS
  }

  final Scope scope;

  private final PagedQueue paged;

  /** The sums of the partitions up to {@link #after}. */
  final PagedSums counted = new PagedSums();

  /** How far the scan has come, in the order of last writes. */
  private Position after;

  Recount(PagedQueue paged, Scope scope) {
    this.paged = paged;
    this.scope = scope;
    // If some group reads all partitions, no backlog lies before those of the lagging groups.
    after =
        scope != Scope.BACKLOGS || !paged.sums.hasReaderOfAll()
            ? Position.START
            : paged.laggingGroups().stream()
                .map(paged::backlogAfter)
                .min(Comparator.naturalOrder())
                .orElse(Position.END);
  }

  /**
   * Starts the next scan. PostgreSQL adds up the partitions that the last seek of each lagging
   * group has rewound to their beginning: all is backlog there for those groups, and none for the
   * others.
   */
  void scan(PageIn pageIn) {
    var lagging = paged.laggingGroups(); // The groups that may have a paged-out backlog.
    boolean isRead = paged.sums.hasReaderOfAll(); // Some group reads every partition.
    // Unless some group reads all or none reads any, a row can't tell whether it has a reader.
    boolean maySum = scope != Scope.READERS && (isRead || paged.sums.isUnread());
    // SQL sums only partitions paged out before this epoch, so 0 selects none.
    long beforeEpoch = maySum ? Long.MAX_VALUE : 0;
    long sinceMicros = 0;
    for (var group : lagging) {
      var seek = paged.of(group).lastSeek();
      beforeEpoch = Math.min(beforeEpoch, seek == null ? 0 : seek.epoch());
      sinceMicros = Math.max(sinceMicros, seek == null ? 0 : seek.sinceMicros());
    }
    var summable = new PagedRows.Summable(paged.purgedEpoch, beforeEpoch, sinceMicros);
    boolean isBacklog = !isRead || !lagging.isEmpty(); // What no group reads is backlog too.
    pageIn.scan(paged.queue, after, summable, (sum, rest) -> add(sum, isBacklog, lagging, rest));
  }

  /** Adds the result of a scan: a sum, and the partitions that the sum leaves out. */
  private void add(
      PagedRows.Sum sum, boolean isBacklog, List<Group> lagging, List<Partition> others) {
    counted.addSummed(sum, isBacklog, lagging);
    for (var partition : others) {
      counted.count(partition, 1);
      paged.noteConsumed(partition); // A placement may have moved its cursors.
    }
    after = sum.next();
    if (after.isEnd()) {
      paged.sums.take(counted, scope);
      paged.endRecount();
    }
  }

  /** Accounts for a partition that is paged out (1) or in (-1) during the recount. */
  void follow(Partition partition, int sign) {
    // The scan has yet to come to a later position. One that it skipped at its start had no
    // backlog, and with BACKLOGS the other sums are not taken.
    if (BuiltPartition.writePosition(partition).compareTo(after) <= 0) {
      counted.count(partition, sign);
    }
  }
}
