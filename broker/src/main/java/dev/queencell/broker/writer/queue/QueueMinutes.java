package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.History.Counted;
import dev.queencell.broker.engine.History.Named;
import dev.queencell.broker.engine.History.Unwritten;
import dev.queencell.broker.engine.Metering.LastMinute;
import dev.queencell.broker.engine.Metering.QueueMinute;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.storage.QueueCounts;
import dev.queencell.broker.storage.Rows.MinuteRow;
import dev.queencell.broker.writer.clock.WriterClock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Collects each queue's statistics (pushes, pops, acknowledgements) by minute, and stores them.
 * Events add to the queue's {@code minuteCounts}, and the first of a minute sets a wakeup. When the
 * minute is over, those counts become {@link #closed} rows, which are written 500 per commit. So an
 * idle writer writes nothing, and thousands of queues delay no request for long.
 *
 * <p>A queue's minute with nothing but empty pops is shown in the metrics and never stored, so a
 * consumer that only waits takes no disk.
 *
 * <p>A flush, or the unloading of a queue, writes a <em>part</em> of a minute early; PostgreSQL
 * adds up the parts. The metrics show their sum through {@link #lastMinute()}, from any thread.
 */
public final class QueueMinutes {
  private static final long MICROS_PER_MINUTE = 60_000_000;
  private static final int STEP_ROWS = 500;
  private static final long STEP_PAUSE_NANOS = 50_000_000;

  /** The metrics of a minute include at most this many queues that were unloaded during it. */
  private static final int UNLOADED_QUEUES_MAX = 5_000;

  private final WriterClock clock;
  private final OpenCommit commit;
  private final EngineCounters counters;
  private final ProcessSampler sampler;
  private final Set<Queue> touched = new LinkedHashSet<>(); // Those with minuteCounts.

  /** The rows of the minute that is over, until they go into a commit. */
  private final SequencedMap<Queue, MinuteRow> closed = new LinkedHashMap<>();

  /** For each queue, the sum of the open minute's closed parts; null while no minute is open. */
  private Map<Queue.Key, QueueCounts> parts;

  private int minute; // The open minute, by the wall clock, since the epoch.
  private int unloadedQueues; // Counts towards UNLOADED_QUEUES_MAX in this minute.
  private long flushes; // Tells the reader of two snapshots that counts have become rows.
  private volatile Minute last = new Minute(0, Map.of());

  /** All counts of a closed minute. The map has keys, so that it retains no deleted queue. */
  private record Minute(int minute, Map<Queue.Key, QueueCounts> queues) {}

  public QueueMinutes(
      WriterClock clock, OpenCommit commit, EngineCounters counters, ProcessSampler sampler) {
    this.clock = clock;
    this.commit = commit;
    this.counters = counters;
    this.sampler = sampler;
  }

  public void pushed(Queue queue, int messages) {
    add(queue, QueueCount.PUSH_REQUESTS, 1);
    add(queue, QueueCount.PUSH_MESSAGES, messages);
  }

  /** Counts a pop from one partition; the lag is the age of its oldest message. */
  public void popped(Queue queue, int messages, long lagMicros) {
    long lagMillis = Math.max(0, lagMicros) / 1_000;
    add(queue, QueueCount.POPS, 1);
    add(queue, QueueCount.POP_MESSAGES, messages);
    add(queue, QueueCount.LAG_MILLIS, lagMillis);
    counts(queue).raise(QueueCount.LAG_MILLIS_MAX, lagMillis);
  }

  public void acked(Queue queue, int succeeded, int failed) {
    add(queue, QueueCount.ACK_REQUESTS, 1);
    add(queue, QueueCount.ACK_SUCCESS, succeeded);
    add(queue, QueueCount.ACK_FAILED, failed);
  }

  /** Counts messages that the acknowledgement of a later message has completed. */
  public void completedUnnamed(Queue queue, long messages) {
    add(queue, QueueCount.ACK_SUCCESS, messages);
    counters.ackMessages.add(messages);
  }

  public void countAckByHandle(Queue queue, boolean succeeded) {
    acked(queue, succeeded ? 1 : 0, succeeded ? 0 : 1);
    counters.ackMessages.add(succeeded ? 1 : 0);
  }

  public void leaseExpired(Queue queue) {
    add(queue, QueueCount.FAILURES, 1);
    counters.leasesExpired.increment();
  }

  public void add(Queue queue, QueueCount what, long number) {
    counts(queue).add(what, number);
    queue.meters.add(what, number);
  }

  private QueueCounts counts(Queue queue) {
    if (queue.minuteCounts == null) {
      queue.minuteCounts = new QueueCounts();
      if (parts == null) {
        openMinute();
      }
      touched.add(queue);
    }
    return queue.minuteCounts;
  }

  private void openMinute() {
    minute = (int) (commit.wallMicros() / MICROS_PER_MINUTE);
    boolean reopensAfterFlush = last.minute() == minute;
    unloadedQueues = reopensAfterFlush ? unloadedQueues : 0;
    parts = new LinkedHashMap<>(reopensAfterFlush ? last.queues() : Map.of());
    long leftMicros = MICROS_PER_MINUTE - commit.wallMicros() % MICROS_PER_MINUTE;
    clock.at(
        clock.nanoTime() + leftMicros * 1_000,
        () -> {
          close();
          writeSome();
        });
  }

  /** Writes all counts with the open commit; returns the number of their queues. */
  public int writeAllCounts() {
    int queues = close();
    write(closed.size());
    return queues;
  }

  private void writeSome() {
    write(Math.min(STEP_ROWS, closed.size()));
    if (!closed.isEmpty()) {
      clock.at(clock.nanoTime() + STEP_PAUSE_NANOS, this::writeSome);
    }
  }

  private void write(int rows) {
    for (int i = 0; i < rows; i++) {
      commit.rows().minutes.add(closed.pollFirstEntry().getValue());
    }
  }

  /** Closes the current minute; returns the number of queues with a row to write. */
  private int close() {
    if (parts == null) {
      return 0;
    }
    touched.forEach(queue -> parts.put(queue.key, closePart(queue)));
    touched.clear();
    boolean isStored = parts.values().stream().anyMatch(QueueCounts::hasMoreThanEmptyPops);
    var sample = isStored ? sampler.take(minute) : null;
    if (sample != null) {
      commit.rows().cellMinute = sample;
    }
    flushes++;
    last = new Minute(minute, parts);
    parts = null;
    return closed.size();
  }

  /** Turns a queue's counts into a row; returns their sum with the minute's earlier parts. */
  private QueueCounts closePart(Queue queue) {
    var part = unwritten(queue);
    var earlier = parts.getOrDefault(queue.key, new QueueCounts());
    var whole = part.copy();
    whole.fold(earlier);
    if (whole.hasMoreThanEmptyPops()) {
      // Earlier parts with only empty pops were not stored, so this row must include them.
      var unstored = earlier.hasMoreThanEmptyPops() ? part : whole.copy();
      keepClosed(queue, new MinuteRow(queue.id, minute, unstored));
    }
    queue.minuteCounts = null;
    return whole;
  }

  /** A queue has one closed row: one statement can't add to a stored row twice. */
  private void keepClosed(Queue queue, MinuteRow row) {
    var earlier = closed.put(queue, row);
    if (earlier != null && earlier.minute() == row.minute()) {
      row.counts().fold(earlier.counts());
    } else if (earlier != null) {
      commit.rows().minutes.add(earlier);
    }
  }

  /** The counts of some queues that no commit has written yet. */
  public Unwritten snapshot(Predicate<Queue> wanted) {
    var counted = new ArrayList<Counted>();
    closed.forEach((queue, row) -> {
      if (wanted.test(queue)) {
        counted.add(new Counted(named(queue), row.minute(), row.counts().copy()));
      }
    });
    int closedRows = counted.size();
    for (var queue : touched) {
      if (wanted.test(queue)) {
        counted.add(new Counted(named(queue), minute, unwritten(queue)));
      }
    }
    return new Unwritten(flushes, closedRows, counted);
  }

  private static Named named(Queue queue) {
    return new Named(queue.tenant(), queue.key.name(), queue.namespace, queue.task);
  }

  private static QueueCounts unwritten(Queue queue) {
    var counts = queue.minuteCounts.copy();
    counts.set(QueueCount.PARTITION_COUNT, queue.partitionCount());
    counts.set(QueueCount.PARKED, queue.parkedPops());
    return counts;
  }

  void unload(Queue queue) {
    if (touched.remove(queue)) {
      var whole = closePart(queue);
      if (parts.containsKey(queue.key) || ++unloadedQueues <= UNLOADED_QUEUES_MAX) {
        parts.put(queue.key, whole);
      }
    }
    var row = closed.remove(queue);
    if (row != null) {
      commit.rows().minutes.add(row);
      flushes++;
    }
  }

  /** Restores a queue's empty pops of this minute from before its unloading; no row has them. */
  void load(Queue queue) {
    var earlier = parts == null ? null : parts.get(queue.key);
    if (earlier != null && !earlier.hasMoreThanEmptyPops()) {
      counts(queue).fold(earlier);
      // The entry stays, so that the queue counts towards UNLOADED_QUEUES_MAX only once.
      parts.put(queue.key, new QueueCounts());
    }
  }

  void drop(Queue queue) {
    touched.remove(queue);
    closed.remove(queue);
    queue.minuteCounts = null;
    if (parts != null) {
      parts.remove(queue.key);
    }
  }

  public LastMinute lastMinute() {
    var written = last;
    var queues = new ArrayList<QueueMinute>();
    written.queues.forEach(
        (key, counts) -> queues.add(new QueueMinute(key.tenant(), key.name(), counts)));
    long ageSeconds = clock.instant().getEpochSecond() - (written.minute() + 1L) * 60;
    boolean isAnyClosed = written.minute() != 0;
    return new LastMinute(isAnyClosed ? Math.max(0, ageSeconds) : -1, queues);
  }
}
