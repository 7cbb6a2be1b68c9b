package dev.queencell.broker.share;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.process.BudgetUse;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A budget of heap for requests under way. A tenant may hold as much as is still free, so one
 * tenant gets half at most and always leaves some for the next. The rest of that amount is the
 * tenant's <em>room</em>. Only a tenant's first share may take more. Thread-safe.
 */
public final class TenantShares {
  /** What a connection's own buffers hold anyway; an answer up to this size needs no share. */
  public static final int SMALL_BYTES = 32 * 1024;

  /** Smaller parts of a room would only make more requests. */
  private static final long PART_BYTES_MIN = 256 * 1024;

  /**
   * One request takes this part of its tenant's room, so that others of the tenant run beside it.
   */
  private static final int PARTS = 4;

  private final Map<UUID, Long> held = new HashMap<>();
  private final Map<UUID, ArrayDeque<Waiter>> lines = new LinkedHashMap<>();
  private final long budgetBytes;
  private final String refusal;
  private long freeBytes;
  private long refusals;

  private record Waiter(Share share, long bytesMin, long bytesMax, CountDownLatch granted) {}

  /**
   * @param refusal tells a client what there is too much of
   */
  public TenantShares(long budgetBytes, String refusal) {
    this.budgetBytes = budgetBytes;
    this.freeBytes = budgetBytes;
    this.refusal = refusal;
  }

  /** The bytes of one request, held until {@link #close()}. */
  public final class Share implements AutoCloseable {
    private final UUID tenant;
    private volatile long bytes;
    private boolean closed;
    private Runnable onClose;

    private Share(UUID tenant) {
      this.tenant = tenant;
    }

    public long bytes() {
      return bytes;
    }

    public boolean isOf(TenantShares budget) {
      return budget == TenantShares.this;
    }

    /**
     * Corrects the share to the bytes that are in use; never refuses. A closed share stays empty.
     */
    public synchronized void resize(long usedBytes) {
      if (!closed && usedBytes != bytes) {
        add(tenant, usedBytes - bytes);
        bytes = usedBytes;
      }
    }

    /** Takes more, if the tenant has room for it; else returns the 429 to answer with. */
    public synchronized Optional<HttpProblem> growTo(long wantedBytes) {
      synchronized (TenantShares.this) {
        if (wantedBytes - bytes > Math.max(SMALL_BYTES, room(tenant))) {
          return Optional.of(noRoom());
        }
        resize(Math.max(bytes, wantedBytes));
        return Optional.empty();
      }
    }

    /** Names what runs, once and without a lock, when this open share is closed. */
    public synchronized void onClose(Runnable action) {
      onClose = action;
    }

    @Override
    public void close() {
      Runnable action;
      synchronized (this) {
        resize(0);
        closed = true;
        action = onClose;
        onClose = null;
      }
      if (action != null) {
        action.run();
      }
    }
  }

  /** A share without bytes yet. */
  public Share open(UUID tenant) {
    return new Share(tenant);
  }

  /**
   * Takes {@code bytesMax}, or less when room gets short.
   *
   * @throws HttpProblem 429 when the tenant has no room for {@code bytesMin}
   */
  public Share take(UUID tenant, long bytesMin, long bytesMax) {
    return await(tenant, bytesMin, bytesMax, 0).orElseThrow(this::noRoom);
  }

  /** The same with a wait for room, behind the tenant's earlier requests; empty after the wait. */
  public Optional<Share> await(UUID tenant, long bytesMin, long bytesMax, long waitMsMax) {
    var waiter = new Waiter(new Share(tenant), bytesMin, bytesMax, new CountDownLatch(1));
    synchronized (this) {
      lines.computeIfAbsent(tenant, _ -> new ArrayDeque<>()).add(waiter);
      grant();
      if (waitMsMax == 0 || waiter.granted.getCount() == 0) {
        return leave(waiter);
      }
    }
    Interrupts.await(() -> waiter.granted.await(waitMsMax, TimeUnit.MILLISECONDS));
    return leave(waiter);
  }

  private synchronized Optional<Share> leave(Waiter waiter) {
    if (waiter.granted.getCount() == 0) {
      return Optional.of(waiter.share);
    }
    lines.get(waiter.share.tenant).remove(waiter);
    grant();
    return Optional.empty();
  }

  /** Serves the tenants that hold nothing first; while one of them waits, nobody gets more. */
  private void grant() {
    boolean firstShareWaits = false;
    for (var line : lines.entrySet()) {
      var first = line.getValue().peek();
      if (first != null && !held.containsKey(line.getKey())) {
        if (first.bytesMin <= freeBytes) {
          grant(line.getValue().remove());
        } else {
          firstShareWaits = true;
        }
      }
    }
    if (!firstShareWaits) {
      lines.forEach(
          (tenant, line) -> {
            while (!line.isEmpty() && line.element().bytesMin <= room(tenant)) {
              grant(line.remove());
            }
          });
    }
    lines.values().removeIf(ArrayDeque::isEmpty);
  }

  private void grant(Waiter waiter) {
    var tenant = waiter.share.tenant;
    waiter.share.bytes = Math.clamp(room(tenant) / PARTS, waiter.bytesMin, waiter.bytesMax);
    count(tenant, waiter.share.bytes);
    waiter.granted.countDown();
  }

  /**
   * The bytes after which one more answer of a tenant should end; 0 when the tenant has no room for
   * one. Takes nothing. A tenant that holds nothing gets a small answer even from a budget that
   * others have used up, until it is overdrawn by half.
   */
  public synchronized long allowance(UUID tenant) {
    long room = room(tenant);
    if (room > 0) {
      return Math.max(room / PARTS, Math.min(room, PART_BYTES_MIN));
    }
    return !held.containsKey(tenant) && freeBytes > -budgetBytes / 2 ? SMALL_BYTES : 0;
  }

  private synchronized void add(UUID tenant, long bytes) {
    count(tenant, bytes);
    if (bytes < 0 && !lines.isEmpty()) {
      grant();
    }
  }

  private void count(UUID tenant, long bytes) {
    freeBytes -= bytes;
    held.merge(tenant, bytes, Long::sum);
    held.remove(tenant, 0L);
  }

  private long room(UUID tenant) {
    return (freeBytes - held.getOrDefault(tenant, 0L)) / 2;
  }

  /** The 429 for a tenant without room; counts it. */
  public synchronized HttpProblem noRoom() {
    refusals++;
    return new HttpProblem(429, refusal, "rate_limited", 1);
  }

  public long budgetBytes() {
    return budgetBytes;
  }

  /** Bytes that nobody holds; below zero while first shares overdraw the budget. */
  public synchronized long freeBytes() {
    return freeBytes;
  }

  public synchronized BudgetUse use() {
    return new BudgetUse(budgetBytes - freeBytes, budgetBytes);
  }

  /** Requests that wait for room. */
  public synchronized int waiting() {
    return lines.values().stream().mapToInt(ArrayDeque::size).sum();
  }

  public synchronized long refusals() {
    return refusals;
  }
}
