package dev.queencell.broker.spool;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Background thread that replays the spool, the pushes buffered on disk during an outage, into the
 * database: oldest first, a batch at a time. The tenants of a batch are replayed concurrently, so
 * that they share commits.
 *
 * <p>A tenant that fails or stalls is <em>deferred</em>: its records move to a directory of its
 * own, and so do its records of later batches until it has caught up. Each tenant thus keeps its
 * order, and holds up no other, up to a limit on deferred tenants.
 *
 * <p>The thread never blocks on the destination.
 */
final class Replay implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(Replay.class);
  private static final long DISK_BACKOFF_MS = 5_000;

  /** A batch in which no tenant has finished for this long is stalled. */
  private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * Each deferred tenant has open files. With more, the whole cell is stuck, and the replay waits.
   */
  private static final int DEFERRED_TENANTS_MAX = 256;

  /** Bounds the records of deferred tenants in memory. */
  private static final long DEFERRED_BYTES_MAX = 2L * Batch.BYTES_MAX;

  private final Spool spool;
  private final Destination destination;
  private final long retryMs;
  private final CountDownLatch running = new CountDownLatch(1);
  private final Map<UUID, DeferredReplay> deferred = new LinkedHashMap<>();

  /** The tenants for which {@link #batch} waits. */
  private final List<TenantReplay> unfinished = new ArrayList<>();

  /** The current batch of the shared files; null between batches. */
  private Batch batch;

  private long progressNanos;

  /** The broker that stores the messages that are replayed from the spool. Thread-safe. */
  interface Destination {
    /** Whether the destination can accept messages now; a cheap check. */
    boolean open();

    /**
     * Begins to store items, without blocking. The result waits for one outcome per item, and
     * throws {@link EngineUnavailableException} when the destination is unavailable.
     */
    Supplier<List<PushOutcome>> begin(UUID tenant, List<PushItem> items);

    /** Runs a task that begins pushes, so that these share a commit where they can. */
    void together(Runnable beginning);
  }

  Replay(Spool spool, Destination destination, long retryMs) {
    this.spool = spool;
    this.destination = destination;
    this.retryMs = retryMs;
  }

  @Override
  public void run() {
    try {
      while (true) {
        try {
          step();
        } catch (IOException | RuntimeException e) {
          LOG.error("the spool can't be replayed now: {}", e.toString());
          if (running.await(DISK_BACKOFF_MS, TimeUnit.MILLISECONDS)) {
            return;
          }
        }
        if (running.getCount() == 0 && !hasRunningAttempts()) {
          return;
        }
        spool.awaitReplayEvent(spool.isEmpty() ? Long.MAX_VALUE : retryMs);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Ends the thread after the running attempts. */
  void close() {
    running.countDown();
    spool.wakeReplay();
  }

  private boolean hasRunningAttempts() {
    return unfinished.stream().anyMatch(TenantReplay::isRunning)
        || deferred.values().stream().anyMatch(tenant -> tenant.replay.isRunning());
  }

  private void step() throws IOException {
    boolean isOpen = running.getCount() > 0 && destination.open();
    collectDeferred();
    if (unfinished.removeIf(TenantReplay::collect) || !isOpen) {
      progressNanos = System.nanoTime();
    }
    if (isOpen) {
      startDeferred();
      if (batch == null) {
        readBatch();
      }
      defer(tenant -> deferred.containsKey(tenant.tenant));
      destination.together(() -> unfinished.forEach(TenantReplay::startIfDue));
      if (isStuck() && canDeferUnfinished()) {
        defer(_ -> true);
      }
    }
    if (batch != null && unfinished.isEmpty()) {
      batch.finish();
      batch = null;
      spool.wakeReplay();
    }
  }

  private void readBatch() throws IOException {
    batch = Batch.oldest(spool);
    progressNanos = System.nanoTime();
    if (batch != null) {
      for (var records : batch.byTenant().entrySet()) {
        var tenant = replayOf(records.getKey());
        tenant.entries = records.getValue();
        unfinished.add(tenant);
      }
    }
  }

  private TenantReplay replayOf(UUID tenant) {
    return new TenantReplay(spool, destination, retryMs, tenant);
  }

  private boolean isStuck() {
    return System.nanoTime() - progressNanos >= STALL_NANOS
        || unfinished.stream().allMatch(TenantReplay::isFailing);
  }

  /** A full disk stops all tenants, and copies of their records would only fill it further. */
  private boolean canDeferUnfinished() {
    return deferred.size() + unfinished.size() <= DEFERRED_TENANTS_MAX
        && deferredBytes() < DEFERRED_BYTES_MAX
        && unfinished.stream().noneMatch(TenantReplay::isDiskFull);
  }

  /** Moves tenants from the batch to their own directories. A running attempt goes on. */
  private void defer(Predicate<TenantReplay> filter) throws IOException {
    for (var replay : unfinished.stream().filter(filter).toList()) {
      // Each tenant takes several flushes, during which later ones may have finished.
      if (!replay.collect()) {
        spool.deferred.append(replay.tenant, Batch.bodies(replay.entries));
        if (!deferred.containsKey(replay.tenant)) {
          deferred.put(replay.tenant, new DeferredReplay(spool, replay));
        }
      }
      unfinished.remove(replay);
    }
  }

  private void collectDeferred() throws IOException {
    for (var tenant : spool.deferred.tenants()) {
      if (!deferred.containsKey(tenant)) {
        // An earlier process has left this directory.
        deferred.put(tenant, new DeferredReplay(spool, replayOf(tenant)));
      }
      if (deferred.get(tenant).collect()) {
        deferred.remove(tenant);
        spool.deferred.remove(tenant);
      }
    }
  }

  private void startDeferred() throws IOException {
    long bytes = deferredBytes();
    for (var tenant : deferred.values()) {
      bytes -= tenant.bytesInMemory();
      tenant.startIfDue(bytes < DEFERRED_BYTES_MAX);
      bytes += tenant.bytesInMemory();
    }
  }

  private long deferredBytes() {
    return deferred.values().stream().mapToLong(DeferredReplay::bytesInMemory).sum();
  }
}
