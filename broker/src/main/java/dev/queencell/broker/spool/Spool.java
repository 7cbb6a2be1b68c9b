package dev.queencell.broker.spool;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.platform.Interrupts;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes pushes durable on this broker's disk until the database can take them, within one bound for
 * all files.
 *
 * <p>One thread writes. Appends queue up while it waits for the disk, and one flush makes them all
 * durable: an append returns after that flush, never before. The replay takes files away only
 * between two flushes. Thread-safe.
 */
public final class Spool implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Spool.class);
  private static final int FLUSH_BYTES_MAX = 64 * 1024 * 1024;
  private static final long CLOSE_MS = 3_000;

  final SpoolConfig config;
  final PayloadCipher cipher;
  final SpoolDirectory directory;
  final PendingPartitions pending = new PendingPartitions();
  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("spool-writer").factory());

  /** Held while files change. Fair, so that steady pushes don't keep the replay out. */
  private final ReentrantLock flushing = new ReentrantLock(true);

  /** Appends that wait for a flush; guarded by this. */
  private final ArrayDeque<Append> queue = new ArrayDeque<>();

  private volatile boolean healthy = true;

  /** One request's records on their way to the disk. */
  private record Append(
      List<byte[]> records, int[] buckets, long bytes, CompletableFuture<Boolean> durable) {}

  /** The contents and the health of the spool. */
  public record Status(
      long pendingRecords, long bytes, int failedFiles, long failedBytes, boolean healthy) {}

  private Spool(SpoolConfig config, PayloadCipher cipher) throws IOException {
    this.config = config;
    this.cipher = cipher;
    this.directory = new SpoolDirectory(config, pending);
    if (!isEmpty()) {
      LOG.info("{} spooled messages wait to be stored", pending.records());
    }
  }

  /**
   * Opens the spool with what is left in it.
   *
   * @throws IllegalStateException when the directory can't be used, or another broker uses it
   */
  public static Spool open(SpoolConfig config, PayloadCipher cipher) {
    try {
      return new Spool(config, cipher);
    } catch (IOException e) {
      throw new IllegalStateException(
          "FILE_BUFFER_DIR %s can't be used: %s".formatted(config.directory(), e), e);
    }
  }

  /**
   * Keeps items, durably when this returns true. Each has an id and a transaction id. False when
   * there is no room for them or the disk refuses; nothing of them is kept then.
   */
  boolean append(UUID tenant, List<PushItem> items) {
    var records = items.stream().map(item -> new SpoolRecord(tenant, item).encode(cipher)).toList();
    long size = records.stream().mapToLong(record -> record.length).sum();
    var buckets = PendingPartitions.of(tenant, items);
    var durable = new CompletableFuture<Boolean>();
    synchronized (this) {
      if (writer.isShutdown()
          || directory.bytes.get() + directory.failed.bytes() + size > config.bytesMax()) {
        return false;
      }
      directory.bytes.addAndGet(size);
      // Counted before it is durable, so that a later push to the partition can't overtake it.
      pending.add(buckets);
      queue.add(new Append(records, buckets, size, durable));
      writer.execute(this::flush);
    }
    return durable.join();
  }

  private void flush() {
    flushing.lock();
    try {
      var appends = gathered();
      if (appends.isEmpty()) {
        return;
      }
      healthy = directory.append(appends.stream().flatMap(one -> one.records.stream()).toList());
      for (var append : appends) {
        if (!healthy) {
          directory.bytes.addAndGet(-append.bytes);
          pending.remove(append.buckets);
        }
        append.durable.complete(healthy);
      }
      pending.wake();
    } finally {
      flushing.unlock();
    }
  }

  private synchronized List<Append> gathered() {
    var appends = new ArrayList<Append>();
    long size = 0;
    while (!queue.isEmpty() && (size == 0 || size + queue.peek().bytes <= FLUSH_BYTES_MAX)) {
      size += queue.peek().bytes;
      appends.add(queue.poll());
    }
    return appends;
  }

  /** The oldest file with something to replay, or null; replayed files are removed on the way. */
  SpoolFile oldest() throws IOException {
    flushing.lock();
    try {
      return directory.oldest();
    } finally {
      flushing.unlock();
    }
  }

  /**
   * Moves a corrupt file to {@code failed/}. Its partitions can't be read any more, so all are
   * counted anew.
   */
  void setAside(SpoolFile file) throws IOException {
    flushing.lock();
    try {
      directory.setAside(file);
      var counted = directory.count();
      synchronized (this) {
        queue.forEach(append -> counted.add(append.buckets));
        pending.replaceBy(counted);
      }
    } finally {
      flushing.unlock();
    }
  }

  /** Whether no record waits for its flush or its replay. */
  boolean isEmpty() {
    return pending.records() == 0;
  }

  public Status status() {
    var failed = directory.failed;
    return new Status(
        pending.records(), directory.bytes.get(), failed.files(), failed.bytes(), healthy);
  }

  /** Refuses new appends; the queued ones are still flushed. */
  synchronized void stop() {
    writer.shutdown();
    pending.endWaits();
  }

  /** Flushes the queued appends. Records that are not replayed wait for the next start. */
  @Override
  public void close() {
    stop();
    Interrupts.await(() -> writer.awaitTermination(CLOSE_MS, TimeUnit.MILLISECONDS));
    try {
      directory.close();
    } catch (IOException e) {
      LOG.warn("the spool closes badly: {}", e.toString());
    }
  }
}
