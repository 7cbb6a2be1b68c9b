package dev.queencell.proxy.meter;

import dev.queencell.http.Interrupts;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts usage and hands it to the tenant state, exactly once.
 *
 * <p>What is added is in a mapped file before {@link #add} returns, so that the end of the process
 * takes nothing with it; add before answering, and no client knows of a message that is not
 * counted. Every interval the file is sealed as a batch and sent under an id that was drawn when
 * the file was made: however often a batch is sent, by this process or the next one, the tenant
 * state adds it once. While the tenant state is away one file goes on filling instead of many being
 * made, is given to the disk every interval, and batches are sent one after the other when it is
 * back. What becomes of a batch that is refused is {@link UsageSender}'s to decide.
 *
 * <p>Thread-safe. Adding takes a lock for a few stores.
 */
public final class Meter implements AutoCloseable {
  /** The tenant state takes no larger batch. */
  public static final int BATCH_ROWS_MAX = UsageFile.SLOTS;

  private static final long MINUTE_MS = 60_000;

  /** Batches that may fail while others are sealed; more look like a tenant state that is ill. */
  private static final int FAILING_MAX = 4;

  private final UsageSpool spool;
  private final UsageSender sender;
  private final InstantSource clock;
  private final long drainMs;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final AtomicLong lost = new AtomicLong();
  private final Thread thread;
  private UsageFile current;
  private boolean closed;

  /**
   * Starts counting, and sends what earlier processes left in the folder.
   *
   * @param folder belongs to this process alone
   * @param intervalMs between two batches
   * @param batchRows of a batch at most; then the next one begins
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
    this.sender = new UsageSender(spool, sink);
    this.clock = clock;
    this.drainMs = drainMs;
    this.current = spool.next();
    this.thread = Thread.ofPlatform().daemon().name("meter").start(() -> run(intervalMs));
  }

  /** Adds what a cluster did just now. */
  public void add(
      UUID clusterId,
      UsageClass usageClass,
      long requests,
      long messages,
      long bytesIn,
      long bytesOut) {
    long minute = clock.millis() / MINUTE_MS;
    synchronized (this) {
      if (!current.add(clusterId, minute, usageClass, requests, messages, bytesIn, bytesOut)) {
        if (spool.isFull()) {
          lost.addAndGet(messages);
          return;
        }
        var full = current;
        current = spool.next();
        if (!full.isEmpty()) {
          spool.seal(full);
        }
        current.add(clusterId, minute, usageClass, requests, messages, bytesIn, bytesOut);
      }
      if (closed) {
        // A straggler of a stop: what it did is for the next process to send.
        current.force();
      }
    }
  }

  /** Batches that wait for the tenant state. */
  public int waiting() {
    return spool.size();
  }

  /** Messages that were not counted because too much was waiting already. */
  public long lost() {
    return lost.get();
  }

  /** Batches that the tenant state took from this process. */
  public long taken() {
    return sender.taken();
  }

  /** Batches that the tenant state did not take whole, or that can't be read. */
  public long rejected() {
    return sender.rejected() + spool.unreadable();
  }

  /** Sends what there is, within the time for that; the rest stays on disk for the next process. */
  @Override
  public void close() {
    closing.countDown();
    Interrupts.await(() -> thread.join(Duration.ofMillis(Math.max(1, drainMs))));
    synchronized (this) {
      closed = true;
      if (current.isEmpty()) {
        spool.discard(current);
        // A batch without room for a row: a straggler begins a new file on disk.
        current = UsageFile.inMemory(0);
      } else {
        current.force();
      }
    }
    thread.interrupt();
  }

  private void run(long intervalMs) {
    try {
      // What was left from before goes out at once.
      boolean last;
      do {
        sender.sendAll();
        last = closing.await(intervalMs, TimeUnit.MILLISECONDS);
        seal(last);
      } while (!last);
      sender.sendAll();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * One file goes on filling while nobody takes the others, unless this is the end. A few that fail
   * on their own hold up nothing. The disk may take its time, and nobody who adds waits for it.
   */
  private void seal(boolean last) {
    UsageFile filling;
    synchronized (this) {
      filling = current;
      if (filling.isEmpty()) {
        return;
      }
    }
    if (!last && spool.size() > (sender.isAway() ? 0 : FAILING_MAX)) {
      filling.force();
      return;
    }
    var next = spool.next();
    var full = replaceBy(next);
    if (full == null) {
      spool.discard(next);
    } else {
      spool.seal(full);
    }
  }

  /** Swaps the current file and returns the old one; null, and no swap, if empty or closed. */
  private synchronized UsageFile replaceBy(UsageFile next) {
    if (closed || current.isEmpty()) {
      return null;
    }
    var full = current;
    current = next;
    return full;
  }
}
