package dev.queencell.broker.writer.admin;

import dev.queencell.broker.engine.ExpiringMessages;
import dev.queencell.broker.engine.rule.RetentionPolicy;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.PagedRows.Order;
import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.SegmentReader.Source;
import dev.queencell.broker.storage.journal.Storage;
import dev.queencell.broker.writer.paging.PagedQueue;
import dev.queencell.broker.writer.paging.PagedReads;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.roaringbitmap.longlong.LongIterator;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Counts the uncompleted messages that a shorter retention or {@code ttl} would discard: those that
 * are too old already, and those that will be before they are due. Retention counts from a
 * message's write, and the {@code ttl} from when it is first due. Changes nothing.
 *
 * <p>The writer thread plans reads for each partition: of the segments with undelivered messages,
 * and of the rows of open ones. The reader thread runs them one at a time. Paged-out partitions
 * follow, page by page. After 3 seconds the count ends as inexact.
 */
public final class ExpiryForecast {
  /** Only these options discard messages: retention by its two age limits, and the ttl. */
  public static final List<String> OPTIONS =
      List.of("retentionEnabled", "retentionSeconds", "maxWaitTimeSeconds", "ttl");

  private static final long MICROS = 1_000_000;
  private static final long COUNT_MICROS_MAX = 3 * MICROS;
  private static final int READ_ROWS_MAX = 1_000;
  private static final long READ_BYTES_MAX = 1024 * 1024;

  private final OpenCommit commit;
  private final ColdReader reader;
  private final Queue queue;
  private final boolean mayBeDelayed; // The queue has had a message with a delay of its own.
  private final long ageMicros; // The lower of the two new age limits; 0 unless it is shorter.
  private final Visibility visibility; // The new ttl and queue delay, at the forecast's start.

  // The writer and the reader use these in turn.
  private final ArrayDeque<Read> reads = new ArrayDeque<>();
  private long count;

  /** Where the next page of paged-out partitions begins; null when none is left. */
  private Position pagedOutAfter;

  /** One database read that counts expiring messages, and may queue a further read. */
  private interface Read {
    void run(Storage.Reader stored) throws SQLException;
  }

  public ExpiryForecast(OpenCommit commit, ColdReader reader, Queue queue, QueueOptions changed) {
    this.commit = commit;
    this.reader = reader;
    this.queue = queue;
    this.mayBeDelayed = queue.options().delaysMessages();
    this.ageMicros =
        ifShorter(RetentionPolicy.of(changed).allSeconds(), queue.retention().allSeconds());
    long ttlMicros = ifShorter(changed.ttl(), queue.options().ttl());
    long delayMicros = Visibility.delayMicros(changed);
    this.visibility =
        new Visibility(
            commit.timeline(), commit.nowMicros(), ttlMicros, delayMicros, /* windowMicros= */ 0);
  }

  /** A new limit in microseconds; 0, which is no limit, unless it is shorter than before. */
  private static long ifShorter(long seconds, long secondsBefore) {
    return secondsBefore == 0 || seconds < secondsBefore ? seconds * MICROS : 0;
  }

  public void start(Consumer<ExpiringMessages> then) {
    if (ageMicros > 0 || visibility.ttlMicros() > 0) {
      queue.partitions.values().forEach(this::plan);
      pagedOutAfter = queue.pagedOut().totals().backlog().messages() > 0 ? Position.START : null;
    }
    step(then);
  }

  /** Ends the count, or starts the next read or page, whose callback calls this again. */
  private void step(Consumer<ExpiringMessages> then) {
    boolean isComplete = reads.isEmpty() && pagedOutAfter == null;
    if (isComplete || commit.nowMicros() > visibility.nowMicros() + COUNT_MICROS_MAX) {
      then.accept(new ExpiringMessages(count, isComplete));
      return;
    }
    if (reads.isEmpty()) {
      PagedQueue.of(queue)
          .list(
              new PagedReads.Listing(
                  Order.LAST_WRITE, pagedOutAfter, READ_ROWS_MAX, /* withCursors= */ true),
              page -> {
                page.partitions().forEach(this::plan);
                pagedOutAfter = page.next();
                step(then);
              });
      return;
    }
    reader.ask(
        queue.tenant(),
        stored -> {
          reads.remove().run(stored);
          return null;
        },
        _ -> step(then));
  }

  private void plan(Partition partition) {
    long end = partition.sealedEnd();
    long firstUndelivered =
        partition.cursors().length == 0 || partition.hasSubscriberWithoutCursor()
            ? partition.firstOffset()
            : end;
    for (var cursor : partition.cursors()) {
      firstUndelivered = Math.min(firstUndelivered, cursor.nextWanted());
    }
    long from = firstUndelivered;
    var source = partition.segmentSource();
    boolean areAllTooOld = partition.newestAtMicros() < keptFromMicros() && !mayBeDelayed;
    if (from < end && areAllTooOld) {
      count += end - from;
    } else if (from < end && (mayBeDelayed || partition.oldestAtMicros() < keptFromMicros())) {
      reads.add(stored -> countSegments(stored, source, from, end));
    }
    // A message may be open in several groups, and is counted only for the first of them.
    var planned = new Roaring64NavigableMap(false, false);
    for (var cursor : partition.cursors()) {
      if (cursor.openCount() > 0) {
        var offsets = new Roaring64NavigableMap(false, false);
        cursor.status().addOpenOffsets(offsets);
        offsets.andNot(planned);
        planned.or(offsets);
        reads.add(stored -> countRows(stored, cursor, offsets.getLongIterator(), from));
      }
    }
  }

  /** Of the messages without a delay of their own, those written since then stay. */
  private long keptFromMicros() {
    long youngFromMicros = visibility.nowMicros() - ageMicros + 1;
    long byRetention = ageMicros == 0 ? 0 : visibility.timeline().storedSince(youngFromMicros);
    return Math.max(byRetention, visibility.ttlMicros() == 0 ? 0 : visibility.aliveFromMicros());
  }

  /**
   * Whether retention deletes a message, even a leased one, by now or by when it is due. {@code
   * ageFrom} corrects a write time for an overestimated outage; {@code storedSince} is its inverse.
   */
  private boolean isTooOld(long createdAtMicros, long dueMicros) {
    return ageMicros > 0
        && visibility.timeline().ageFrom(createdAtMicros) + ageMicros
            <= Math.max(dueMicros, visibility.nowMicros());
  }

  private void countSegments(Storage.Reader stored, Source source, long from, long end)
      throws SQLException {
    if (!mayBeDelayed) { // Times ascend with offsets, so the first message that stays tells all.
      count +=
          Math.max(0, stored.segments().firstSince(source, from, end, keptFromMicros()) - from);
      return;
    }
    var segments = stored.segments().forward(source, from, end, READ_ROWS_MAX, READ_BYTES_MAX);
    for (var segment : segments) {
      long createdAt = segment.createdAtMicros();
      var frame = new Frames.Reader(segment.frames());
      for (long offset = segment.base(); frame.next(); offset++) {
        boolean expires =
            isTooOld(createdAt, createdAt + frame.delaySeconds() * MICROS)
                || visibility.isExpired(createdAt, frame.delaySeconds());
        count += offset >= from && expires ? 1 : 0;
      }
    }
    long next = segments.isEmpty() ? end : segments.getLast().end();
    if (next < end) {
      reads.add(later -> countSegments(later, source, next, end));
    }
  }

  /** Counts the next open messages; those from {@code below} on are counted in their segments. */
  private void countRows(
      Storage.Reader stored, GroupCursor cursor, LongIterator offsets, long below)
      throws SQLException {
    var some = new ArrayList<Long>();
    while (some.size() < READ_ROWS_MAX && offsets.hasNext()) {
      some.add(offsets.next());
    }
    for (var row : stored.deferred(cursor.partition.id, cursor.group.id).byOffsets(some)) {
      // The next delivery. The due time of a leased row is its lease's end, so now stands for it.
      long dueMicros = Math.max(visibility.nowMicros(), row.leased() ? 0 : row.dueAtMicros());
      // The end of its own delay. A delivery overwrites that, so the first delivery approximates
      // it; 0 if the queue has had no such delays.
      long firstDueMicros =
          !row.wasDelivered() ? row.dueAtMicros() : mayBeDelayed ? row.firstDeliveredMicros() : 0;
      long ttlStart = Math.max(firstDueMicros, row.createdAtMicros() + visibility.delayMicros());
      boolean outlivesTtl = // Only a pop applies the ttl, and a leased message may need none.
          visibility.ttlMicros() > 0
              && !row.leased()
              && ttlStart + visibility.ttlMicros() < dueMicros;
      boolean expires = outlivesTtl || isTooOld(row.createdAtMicros(), dueMicros);
      count += row.offset() < below && expires ? 1 : 0;
    }
    if (offsets.hasNext() && some.getLast() < below) {
      reads.add(later -> countRows(later, cursor, offsets, below));
    }
  }
}
