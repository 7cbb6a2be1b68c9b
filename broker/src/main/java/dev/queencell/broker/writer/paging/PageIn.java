package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows;
import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Reads paged-out partitions a page at a time, for walks and recounts, and puts chosen ones back
 * into their queue. A query runs on the reader thread. {@code then} gets the built partitions on
 * the writer thread, and must {@link #take} those to keep. If the read is discarded, {@code then}
 * is not called, and the pager starts it again.
 */
public record PageIn(
    OpenCommit commit,
    PagedQueues all,
    QueueDirectory directory,
    Cursors cursors,
    RetentionSchedule retention,
    ColdReader reader) {

  private static final int PAGE_CURSORS_MAX = 2_048;

  /** The most pages that SQL goes through in one query, if it returns few of their rows. */
  private static final int SCAN_PAGES_MAX = 32;

  /** How many partitions one read brings with their cursors. */
  int pageSize(Queue queue) {
    return Math.clamp(
        PAGE_CURSORS_MAX / Math.max(1, PagedQueue.cursorsEach(queue)), 1, all.sizes.page());
  }

  /** Ends a read; false if it was discarded, or its queue is gone, so its rows must not be used. */
  boolean end(PartitionRead read) {
    read.queue.activity.wakePager();
    return PagedQueue.of(read.queue).reads.end(read.rows)
        && directory.find(read.queue.tenant(), read.queue.id) == read.queue;
  }

  void read(
      Queue queue, Order order, Position after, BiConsumer<PartitionRead, PagedReads.Page> then) {
    read(PartitionRead.begin(queue, /* withCursors= */ true), order, after, pageSize(queue), then);
  }

  void read(
      PartitionRead read,
      Order order,
      Position after,
      int rowsMax,
      BiConsumer<PartitionRead, PagedReads.Page> then) {
    var queue = read.queue;
    reader.ask(
        queue.tenant(),
        stored -> {
          read.rows.addAll(stored.paged().page(queue.id, order, after, rowsMax));
          return read.readDetails(stored);
        },
        _ -> {
          if (end(read)) {
            boolean isLast = read.rows.size() < rowsMax && read.leftOut.isEmpty();
            var next = isLast ? null : read.rows.getLast().positionIn(order);
            then.accept(read, new PagedReads.Page(read.partitions(cursors), next));
          }
        });
  }

  /**
   * Reads the next page of a group's lap: partitions after {@code afterId} that may have a due
   * message. It also reads and caches their segments where few messages are left, so that the pops
   * need no further read for each partition.
   */
  void readCandidates(
      Group group, long afterId, PagedGroup.Bounds bounds, Consumer<List<Partition>> then) {
    var queue = group.queue;
    var read = PartitionRead.begin(queue, /* withCursors= */ true);
    long placedEpoch = PagedQueue.of(queue).lastPlacedEpoch(group);
    var wanted =
        new PagedRows.Candidates(
            queue.id,
            afterId,
            bounds.after().micros(),
            bounds.includesUnready(),
            /* scannedMax= */ SCAN_PAGES_MAX * pageSize(queue),
            /* rowsMax= */ pageSize(queue),
            /* unfinishedFor= */ isAheadOfOthers(group) ? group.id : 0,
            placedEpoch);
    var slots = queue.slots();
    reader.askInSteps(
        queue.tenant(),
        stored -> {
          read.rows.addAll(stored.paged().candidates(wanted));
          return read.readDetails(stored).shortBacklogs(stored, group.id, placedEpoch, slots);
        },
        segments -> segments.values().stream().mapToLong(Segment::bytesOf).sum(),
        segments -> {
          if (end(read)) {
            var page = read.partitions(cursors);
            then.accept(page);
            for (var partition : page) {
              boolean wasPagedIn = !partition.isDetached();
              if (wasPagedIn) {
                segments
                    .getOrDefault(partition.id, List.of())
                    .forEach(segment -> reader.cache(partition, segment));
              }
            }
          }
        });
  }

  /**
   * Whether a group has finished over a third of the partitions with a backlog. A row says only
   * that some group is ready there, so it then pays to have SQL check this group's cursor.
   */
  private static boolean isAheadOfOthers(Group group) {
    var totals = group.queue.pagedOut().totals();
    return 3 * totals.backlogOf(group).partitions() < 2 * totals.backlog().partitions();
  }

  /** Has SQL add up the summable partitions of a range, and builds up to a page of the rest. */
  void scan(
      Queue queue,
      Position after,
      PagedRows.Summable summable,
      BiConsumer<PagedRows.Sum, List<Partition>> then) {
    var read = PartitionRead.begin(queue, /* withCursors= */ true);
    int pageSize = pageSize(queue);
    var reads = PagedQueue.of(queue).reads;
    int rows = Math.clamp(reads.scanRows, pageSize, SCAN_PAGES_MAX * pageSize);
    var scan = new PagedRows.Scan(queue.id, after, rows, summable, queue.storedSize());
    reader.ask(
        queue.tenant(),
        stored -> read.sum(stored, scan, pageSize),
        sum -> {
          // The next scan is twice as long, unless this one left over half a page to be read.
          reads.scanRows = sum.scanned() * (2 * sum.otherIds().size() <= pageSize ? 2 : 1);
          if (end(read)) {
            then.accept(sum, read.partitions(cursors));
          }
        });
  }

  void takeAll(PartitionRead read) {
    for (var row : read.rows) {
      if (PartitionRead.isPagedOut(row)
          && !read.queue.partitionsById.containsKey(row.identity().id())) {
        take(read.build(row, cursors));
      }
    }
  }

  void take(Partition partition) {
    var idle = IdlePartitions.of(partition.queue);
    idle.walks.forEach(walk -> walk.beforePageIn(partition));
    PagedQueue.of(partition.queue).remove(partition);
    ((BuiltPartition) partition).row = null;
    commit.rows().paging.pagedIn.add(partition.id);
    Mark.STORED_IDLE.set(partition, true); // The page-out has stored it as without work.
    directory.attach(partition);
    idle.add(partition);
    if (partition.hasExpiredRows()) {
      commit.contentsChanged(partition); // A purge has emptied it, which its row does not say yet.
    }
    for (var cursor : partition.cursors()) {
      cursor.stored().attach();
      cursor.reconsider();
    }
    for (var group : partition.queue.filled.subscribers()) {
      if (partition.cursor(group) == null && partition.pendingFor(group) > 0) {
        cursors.addIfNeeded(group, partition);
        group.consumers.wakePopsFor(partition.name);
      }
    }
    retention.schedule(partition);
  }
}
