package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Partition;
import java.util.Comparator;
import java.util.List;

/**
 * Recomputes the backlogs that a queue reports for its paged-out partitions, after a change whose
 * effect on them is unknown. After a seek to noon, for example, only the rows can tell how many
 * messages are newer. Until the recount ends, the reported backlogs are upper bounds.
 *
 * <p>The pager calls {@code scan} until all rows are counted, in the order of their last writes.
 * Building a partition is costly, so SQL adds up those whose backlog follows from their own row.
 */
final class Recount {
  /** What a recount corrects; each scope includes the ones before it. */
  enum Scope {
    BACKLOGS, // The groups' and the queue's backlogs, after a placement or a group's deletion.
    BYTES, // The stored bytes, which are estimated from the queue's options, after those change.
    READERS // How much each group reads, which release 0.7 overcounted. Builds every partition.
  }

  final Scope scope;

  private final PagedQueue paged;

  final PagedSums counted = new PagedSums(); // The sums of the partitions scanned so far.

  private Position after; // How far the scan has come.

  Recount(PagedQueue paged, Scope scope) {
    this.paged = paged;
    this.scope = scope;
    // A count of backlogs can start where the first group's backlog does. But a partition that no
    // group reads is backlog too, and may lie anywhere, so some group must read them all.
    after =
        scope != Scope.BACKLOGS || !paged.sums.hasReaderOfAll()
            ? Position.START
            : paged.laggingGroups().stream()
                .map(paged::backlogAfter)
                .min(Comparator.naturalOrder())
                .orElse(Position.END);
  }

  /**
   * Starts the read of the next rows. SQL may add up a partition if every lagging group has made a
   * seek since its page-out, to a time before its oldest message. All its messages are then backlog
   * for those groups, and none are for the others. The remaining partitions are built.
   */
  void scan(PageIn pageIn) {
    var lagging = paged.laggingGroups();
    boolean hasReaderOfAll = paged.sums.hasReaderOfAll();
    // Unless some group reads all or none reads any, a row can't tell whether it has a reader.
    boolean maySum = scope != Scope.READERS && (hasReaderOfAll || paged.sums.isUnread());
    // SQL sums only partitions paged out before this epoch, so 0 selects none.
    long beforeEpoch = maySum ? Long.MAX_VALUE : 0;
    long sinceMicros = 0;
    for (var group : lagging) {
      var seek = paged.of(group).lastSeek();
      beforeEpoch = Math.min(beforeEpoch, seek == null ? 0 : seek.epoch());
      sinceMicros = Math.max(sinceMicros, seek == null ? 0 : seek.sinceMicros());
    }
    var summable = new PagedRows.Summable(paged.purgedEpoch, beforeEpoch, sinceMicros);
    boolean isBacklog = !hasReaderOfAll || !lagging.isEmpty(); // What nobody reads is backlog.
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
  void correctIfScanned(Partition partition, int sign) {
    // The scan will find a later partition by itself. Subtracting one that the scan has skipped is
    // harmless: it has no backlog, and only a recount of backlogs skips any.
    if (BuiltPartition.writePosition(partition).compareTo(after) <= 0) {
      counted.count(partition, sign);
    }
  }
}
