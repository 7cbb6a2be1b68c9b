package dev.queencell.broker.spool;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.Interrupts;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A durable buffer on the broker's local disk that holds pushes until the database can store them.
 * One size limit covers all its files.
 *
 * <p>One thread writes new pushes. Appends queue up while it waits for the disk, and one flush
 * makes them all durable; an append returns only after that flush. The replay removes files only
 * between two flushes. A file lock keeps other brokers out of the directory. Thread-safe.
 */
public final class Spool implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Spool.class);
  private static final int FLUSH_BYTES_MAX = 64 * 1024 * 1024;
  private static final long CLOSE_MS = 3_000;

  /**
   * A failing tenant adds no records once deferred ones exceed the spool's limit divided by this.
   */
  private static final int DEFERRED_PARTS = 4;

  final SpoolConfig config;
  final PayloadCipher cipher;
  final FailedRecords failed;
  final DeferredRecords deferred;

  /** The files to which all tenants' pushes are appended. */
  final SpoolDirectory shared;

  private final FileChannel lock;
  private final Semaphore replayEvents = new Semaphore(0);
  private final Object requeuing = new Object();
  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("spool-writer").factory());

  /** Held while files change. Fair, so that steady pushes don't keep the replay out. */
  private final ReentrantLock flushing = new ReentrantLock(true);

  /** Appends that wait for a flush; guarded by this. */
  private final ArrayDeque<Append> queue = new ArrayDeque<>();

  private volatile boolean healthy = true;

  /** One request's records, queued for the spool's next flush to disk. */
  private record Append(
      List<byte[]> records, int[] buckets, long bytes, CompletableFuture<Boolean> durable) {}

  /**
   * The size and health of the spool, the on-disk buffer of pushes.
   *
   * @param deferredRecords the pending records of each tenant whose replay is slow or failing
   */
  public record Status(
      long pendingRecords,
      Map<UUID, Long> deferredRecords,
      long bytes,
      int failedFiles,
      long failedBytes,
      boolean healthy) {}

  private Spool(SpoolConfig config, PayloadCipher cipher) throws IOException {
    this.config = config;
    this.cipher = cipher;
    var path = config.directory();
    Permissions.makeDirectories(path);
    lock = Permissions.open(path.resolve("lock"), StandardOpenOption.CREATE);
    try {
      if (!claim()) {
        throw new IllegalStateException(
            "FILE_BUFFER_DIR %s is in use by another broker".formatted(path));
      }
      failed = new FailedRecords(path);
      deferred = new DeferredRecords(config, failed);
      shared = new SpoolDirectory(path, config.recordsPerFile(), PendingPartitions.BUCKETS, failed);
      Permissions.force(path);
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
    if (!isEmpty()) {
      LOG.info("{} spooled messages wait to be stored", status().pendingRecords());
    }
  }

  private boolean claim() throws IOException {
    try {
      return lock.tryLock() != null;
    } catch (OverlappingFileLockException e) {
      // Another broker of this process holds the lock.
      return false;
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
   * Appends items, which are durable when this returns true. Each must have an id and a transaction
   * id. Returns false, keeping none of them, when the spool is full or the write fails.
   */
  boolean append(UUID tenant, List<PushItem> items) {
    var records = items.stream().map(item -> new SpoolRecord(tenant, item).encode(cipher)).toList();
    long deferredBytes = deferred.bytes();
    if (deferred.isFailing(tenant) && deferredBytes > config.bytesMax() / DEFERRED_PARTS) {
      return false;
    }
    long sharedBytesMax = config.bytesMax() - deferredBytes - failed.bytes();
    return write(records, PendingPartitions.of(tenant, items), sharedBytesMax);
  }

  /** Appends records from {@code failed/}, which count towards the spool's size already. */
  boolean appendAgain(List<byte[]> bodies) {
    var records = bodies.stream().map(SpoolRecord::withHeader).toList();
    return write(records, SpoolRecord.bucketsOf(bodies), Long.MAX_VALUE);
  }

  /** See {@link Requeue}; returns the number of records. */
  long requeueFailed() throws IOException {
    synchronized (requeuing) {
      return new Requeue(this).run();
    }
  }

  private boolean write(List<byte[]> records, int[] buckets, long sharedBytesMax) {
    long size = SpoolRecord.bytesOf(records);
    var durable = new CompletableFuture<Boolean>();
    synchronized (this) {
      if (writer.isShutdown() || shared.bytes.get() + size > sharedBytesMax) {
        return false;
      }
      shared.bytes.addAndGet(size);
      // Counted before it is durable, so that a later push to the partition can't overtake it.
      shared.pending.add(buckets);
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
      healthy = shared.append(appends.stream().flatMap(one -> one.records.stream()).toList());
      for (var append : appends) {
        if (!healthy) {
          shared.bytes.addAndGet(-append.bytes);
          shared.pending.remove(append.buckets);
        }
        append.durable.complete(healthy);
      }
      wakeReplay();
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
  SpoolFile oldest(SpoolDirectory directory) throws IOException {
    if (!directory.equals(shared)) {
      return directory.oldest();
    }
    flushing.lock();
    try {
      return directory.oldest();
    } finally {
      flushing.unlock();
    }
  }

  /**
   * Moves a corrupt file to {@code failed/}. Its records' partitions can't be read, so all pending
   * records are recounted.
   */
  void setAside(SpoolDirectory directory, SpoolFile file) throws IOException {
    flushing.lock();
    try {
      directory.setAside(file);
      var counted = directory.count();
      synchronized (this) {
        if (directory.equals(shared)) {
          queue.forEach(append -> counted.add(append.buckets));
        }
        directory.pending.replaceBy(counted);
      }
    } finally {
      flushing.unlock();
    }
  }

  /** Whether no record waits for its flush or its replay. */
  boolean isEmpty() {
    return shared.pending.records() == 0 && deferred.tenants().isEmpty();
  }

  /** False when a tenant certainly has no record here; takes no lock. */
  boolean mayHold(UUID tenant) {
    return shared.pending.records() > 0 || deferred.of(tenant) != null;
  }

  /** Waits for the replay; returns the indexes of the items whose partitions still have records. */
  BitSet awaitReplayed(UUID tenant, List<PushItem> items, long waitMs) {
    long beganNanos = System.nanoTime();
    var buckets = PendingPartitions.of(tenant, items);
    // In this order, because a record is counted as deferred before it leaves the shared files.
    var behind = shared.pending.awaitReplayed(buckets, waitMs);
    var own = deferred.of(tenant);
    if (own != null) {
      long waitedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
      behind.or(own.pending.awaitReplayed(buckets, waitMs - waitedMs));
    }
    return behind;
  }

  void wakeReplay() {
    replayEvents.release();
  }

  /** Waits for {@link #wakeReplay}, unless it was called since the last wait. */
  void awaitReplayEvent(long waitMs) throws InterruptedException {
    if (replayEvents.tryAcquire(waitMs, TimeUnit.MILLISECONDS)) {
      replayEvents.drainPermits();
    }
  }

  public Status status() {
    long records = shared.pending.records();
    var byTenant = deferred.recordsByTenant();
    records += byTenant.values().stream().mapToLong(Long::longValue).sum();
    long bytes = shared.bytes.get() + deferred.bytes();
    return new Status(records, byTenant, bytes, failed.count(), failed.bytes(), healthy);
  }

  /** Refuses new appends; the queued ones are still flushed. */
  synchronized void stop() {
    writer.shutdown();
    shared.pending.endWaits();
  }

  /** Flushes the queued appends. Records that are not replayed wait for the next start. */
  @Override
  public void close() {
    stop();
    Interrupts.await(() -> writer.awaitTermination(CLOSE_MS, TimeUnit.MILLISECONDS));
    try (lock;
        deferred) {
      shared.close();
    } catch (IOException e) {
      LOG.warn("can't close the spool: {}", e.toString());
    }
  }
}
