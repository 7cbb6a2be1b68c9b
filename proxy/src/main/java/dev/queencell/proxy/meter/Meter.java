package dev.queencell.proxy.meter;

import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.process.BudgetUse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Counts each cluster's usage for billing, and delivers it to the tenant-state service exactly
 * once. A cluster is a tenant's set of queues.
 *
 * <p>{@link #add} writes to a memory-mapped file, so the counts survive a crash of the process.
 * Callers add before they respond, so a client never sees a message that was not counted. At each
 * interval the file is closed as a batch and sent under an id that was drawn when the file was
 * created. The service deduplicates by that id, whether this process or the next one resends the
 * batch. While the service is unavailable, one file keeps filling and is synced to disk at each
 * interval; afterwards the batches are sent one by one. {@link UsageSender} handles refused
 * batches.
 *
 * <p>Rows beyond a batch's capacity go into further files, of which up to 64 stay open until the
 * interval ends. So even with many clusters, each has one row per minute and usage category in an
 * interval.
 *
 * <p>Thread-safe. Adding holds a lock for a few memory writes.
 */
public final class Meter implements AutoCloseable {
  /** The tenant state takes no larger batch. */
  public static final int BATCH_ROWS_MAX = UsageFile.SLOTS;

  /** Few enough rows that storing a batch does not use up one period of the cell's CPU cap. */
  public static final int BATCH_ROWS_DEFAULT = 1_000;

  private static final int FULL_FILES_MAX = 64;
  private static final long PAUSE_MS_MAX = 200;
  private static final long SPREAD_FACTOR = 8;
  private static final long MINUTE_MS = 60_000;

  /**
   * The most failing batches beside which new ones are still sealed; more suggest an unhealthy
   * tenant state.
   */
  private static final int FAILING_MAX = 4;

  private final UsageSpool spool;
  private final UsageSender sender;
  private final InstantSource clock;
  private final long drainMs;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final AtomicLong lost = new AtomicLong();
  private final Thread thread;
  private UsageFile current;

  /** Files without a free slot, oldest first. Their rows keep counting until the interval ends. */
  private final Deque<UsageFile> full = new ArrayDeque<>();

  /** The rows of all open files. */
  private final Map<UsageFile.Key, UsageFile.Row> rows = new HashMap<>();

  private boolean closed;

  /**
   * Starts counting, and sends the batches that earlier processes left in the folder.
   *
   * @param folder belongs to this process alone
   * @param intervalMs the time between two batches
   * @param batchRows the most rows in a batch
   * @param drainMs how long {@link #close()} tries to get everything sent
   * @throws IllegalStateException when the folder can't be read
   */
  public Meter(
      Path folder,
      UsageSink sink,
      InstantSource clock,
      long intervalMs,
      int batchRows,
      long drainMs) {
    this.spool = new UsageSpool(folder, batchRows);
    this.sender = new UsageSender(spool, sink, batchMs -> pause(batchMs, intervalMs));
    this.clock = clock;
    this.drainMs = drainMs;
    this.current = spool.next();
    this.thread = Thread.ofPlatform().daemon().name("meter").start(() -> run(intervalMs));
  }

  /** Adds usage of a cluster to the current minute. */
  public void add(
      UUID clusterId,
      UsageClass usageClass,
      long requests,
      long messages,
      long bytesIn,
      long bytesOut) {
    var key = new UsageFile.Key(clusterId, clock.millis() / MINUTE_MS, usageClass);
    synchronized (this) {
      var row = rows.get(key);
      if (row == null) {
        if (current.isFull() && spool.isFull()) {
          lost.addAndGet(messages);
          return;
        }
        row = (current.isFull() ? beginAnother() : current).newRow(key);
        rows.put(key, row);
      }
      row.add(requests, messages, bytesIn, bytesOut);
      if (closed) {
        // A request that outlasted the shutdown: the next process sends its usage.
        row.file().force();
      }
    }
  }

  /** Keeps the current file open for its rows, and gives a new one for further rows. */
  private UsageFile beginAnother() {
    if (!current.isEmpty()) {
      full.addLast(current);
    }
    if (full.size() > FULL_FILES_MAX) {
      var oldest = full.removeFirst();
      rows.values().removeIf(row -> row.file().equals(oldest));
      spool.seal(oldest);
    }
    current = spool.next();
    return current;
  }

  /** The batches that the spool holds for the tenant state. */
  public BudgetUse spoolUse() {
    return new BudgetUse(spool.size(), UsageSpool.WAITING_MAX);
  }

  /** Messages that were not counted because the spool was full. */
  public long lost() {
    return lost.get();
  }

  /** Batches that the tenant state accepted from this process. */
  public long taken() {
    return sender.taken();
  }

  /** Batches that the tenant state did not accept whole, or that can't be read. */
  public long rejected() {
    return sender.rejected() + spool.unreadable();
  }

  /** Sends pending batches until the drain timeout; the next process sends the rest. */
  @Override
  public void close() {
    closing.countDown();
    Interrupts.await(() -> thread.join(Duration.ofMillis(Math.max(1, drainMs))));
    synchronized (this) {
      closed = true;
      if (current.isEmpty()) {
        spool.discard(current);
        // A batch of no capacity, so that a late request begins a new file on disk.
        current = UsageFile.inMemory(0);
      } else {
        openFiles().forEach(UsageFile::force);
      }
    }
    thread.interrupt();
  }

  private void run(long intervalMs) {
    // The batches of earlier processes are sent at once.
    Housekeeping.runRound("send usage", sender::sendAll);
    while (Interrupts.await(() -> !closing.await(intervalMs, TimeUnit.MILLISECONDS))) {
      sealAndSend(false);
    }
    if (!Thread.currentThread().isInterrupted()) {
      sealAndSend(true);
    }
  }

  private void sealAndSend(boolean last) {
    Housekeeping.runRound("seal usage", () -> seal(last));
    Housekeeping.runRound("send usage", sender::sendAll);
  }

  /**
   * Seals the open files as batches. While earlier batches can't be sent, the files are only synced
   * and keep filling, except at shutdown; a few batches that fail individually don't cause that.
   * Disk writes happen outside the lock, so they never delay {@link #add}.
   */
  private void seal(boolean last) {
    List<UsageFile> filling;
    synchronized (this) {
      if (current.isEmpty()) {
        return;
      }
      filling = openFiles();
    }
    if (!last && spool.size() > (sender.isUnavailable() ? 0 : FAILING_MAX)) {
      filling.forEach(UsageFile::force);
      return;
    }
    var next = spool.next();
    var ended = replaceBy(next);
    if (ended.isEmpty()) {
      spool.discard(next);
    }
    ended.forEach(spool::seal);
  }

  /** Swaps the open files for a new one and returns them; none, and no swap, if empty or closed. */
  private synchronized List<UsageFile> replaceBy(UsageFile next) {
    if (closed || current.isEmpty()) {
      return List.of();
    }
    var ended = openFiles();
    full.clear();
    rows.clear();
    current = next;
    return ended;
  }

  private synchronized List<UsageFile> openFiles() {
    return Stream.concat(full.stream(), Stream.of(current)).toList();
  }

  /**
   * Pauses between two batches to leave CPU for requests, except at shutdown. A few batches are
   * spread over the interval; many follow each other more closely, so that they all get through.
   */
  private void pause(long batchMs, long intervalMs) {
    long spreadMs = Math.min(SPREAD_FACTOR * batchMs, intervalMs / (SPREAD_FACTOR + spool.size()));
    long pauseMs = Math.max(spreadMs, Math.min(2 * batchMs, PAUSE_MS_MAX));
    Interrupts.await(() -> closing.await(pauseMs, TimeUnit.MILLISECONDS));
  }
}
