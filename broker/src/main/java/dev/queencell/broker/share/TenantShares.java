package dev.queencell.broker.share;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import dev.queencell.platform.share.FairQueue;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A memory {@link Budget} for requests in flight, divided fairly among tenants. Each request
 * reserves a {@link Share} of it. Requests whose tenant has no free capacity are refused, or wait
 * in a {@link FairQueue}. Thread-safe.
 */
public final class TenantShares {
  /**
   * A response up to this size needs no share, since a connection's buffers hold as much anyway.
   */
  public static final int SMALL_BYTES = 32 * 1024;

  /** The smallest allowance while a tenant has capacity: less would only cause more requests. */
  private static final long PART_BYTES_MIN = 256 * 1024;

  /**
   * One request takes one of this many parts of its tenant's free capacity, so others can run too.
   */
  private static final int PARTS = 4;

  private final Budget<UUID> budget;
  private final FairQueue<UUID, CapacityRequest> waiting = new FairQueue<>(CapacityRequest::tenant);
  private final String refusal;
  private long refusals;

  private record CapacityRequest(
      Share share, long bytesMin, long bytesMax, CountDownLatch granted) {
    UUID tenant() {
      return share.tenant;
    }
  }

  /**
   * @param refusal the error message for a request that gets no share
   */
  public TenantShares(LongSupplier budgetBytes, String refusal) {
    this.budget = new Budget<>(budgetBytes);
    this.refusal = refusal;
  }

  /** How much of the budget the other tenants hold, which decides what a tenant's pop may take. */
  public enum Pressure {
    /** Some is left. A pop may return all that was read for it, since that is charged already. */
    NONE(Long.MAX_VALUE),
    /** All of it. A slow reader must not keep a whole segment's messages on top of that. */
    EXHAUSTED(PART_BYTES_MIN),
    /** Half as much again. A pop gets one message, if that is small enough to need no share. */
    OVERDRAWN(SMALL_BYTES);

    private final long popBytesMax;

    Pressure(long popBytesMax) {
      this.popBytesMax = popBytesMax;
    }

    /** The size at which a pop's response ends, however much was read for it. */
    public long popBytesMax() {
      return popBytesMax;
    }
  }

  /** One request's memory reservation, held until {@link #close()}. */
  public final class Share implements AutoCloseable {
    private final UUID tenant;
    private volatile long bytes;
    private boolean closed;

    private Share(UUID tenant) {
      this.tenant = tenant;
    }

    public long bytes() {
      return bytes;
    }

    public boolean isOf(TenantShares shares) {
      return shares == TenantShares.this;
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

    /** Grows the share if the tenant has the capacity; else returns the 429 to respond with. */
    public synchronized Optional<HttpProblem> growTo(long wantedBytes) {
      synchronized (TenantShares.this) {
        if (wantedBytes - bytes > Math.max(SMALL_BYTES, budget.available(tenant))) {
          return Optional.of(noCapacity());
        }
        resize(Math.max(bytes, wantedBytes));
        return Optional.empty();
      }
    }

    @Override
    public synchronized void close() {
      resize(0);
      closed = true;
    }
  }

  /** A share without bytes yet. */
  public Share open(UUID tenant) {
    return new Share(tenant);
  }

  /**
   * Reserves {@code bytesMax}, or less when capacity is short.
   *
   * @throws HttpProblem 429 when the tenant has no capacity for {@code bytesMin}
   */
  public Share take(UUID tenant, long bytesMin, long bytesMax) {
    return await(tenant, bytesMin, bytesMax, 0).orElseThrow(this::noCapacity);
  }

  /**
   * Like {@link #take}, but waits behind the tenant's earlier requests; empty after the timeout.
   */
  public Optional<Share> await(UUID tenant, long bytesMin, long bytesMax, long waitMsMax) {
    var waiter = new CapacityRequest(new Share(tenant), bytesMin, bytesMax, new CountDownLatch(1));
    synchronized (this) {
      if (waiting.isEmpty() && fits(waiter)) {
        grant(waiter);
      } else {
        waiting.add(waiter);
        grant();
      }
      if (waitMsMax == 0 || waiter.granted.getCount() == 0) {
        return leave(waiter);
      }
    }
    Interrupts.await(() -> waiter.granted.await(waitMsMax, TimeUnit.MILLISECONDS));
    return leave(waiter);
  }

  private synchronized Optional<Share> leave(CapacityRequest waiter) {
    if (waiter.granted.getCount() == 0) {
      return Optional.of(waiter.share);
    }
    waiting.remove(waiter);
    grant();
    return Optional.empty();
  }

  /** Gives shares to the waiting requests that fit. */
  private void grant() {
    for (var next = pollWaiter(); next != null; next = pollWaiter()) {
      grant(next);
    }
  }

  private void grant(CapacityRequest next) {
    next.share.bytes =
        Math.clamp(budget.available(next.tenant()) / PARTS, next.bytesMin, next.bytesMax);
    budget.take(next.tenant(), next.share.bytes);
    next.granted.countDown();
  }

  /** Tenants that hold nothing come first; while one of them waits, no other tenant gets more. */
  private CapacityRequest pollWaiter() {
    if (waiting.isEmpty()) {
      return null;
    }
    boolean newcomerWaits = waiting.heads().stream().anyMatch(this::isNewcomer);
    return waiting.poll(waiter -> (!newcomerWaits || isNewcomer(waiter)) && fits(waiter));
  }

  /** A request for the whole budget must still fit when the budget has shrunk. */
  private boolean fits(CapacityRequest waiter) {
    return budget.allows(waiter.tenant(), Math.min(waiter.bytesMin, budget.capacity()));
  }

  private boolean isNewcomer(CapacityRequest waiter) {
    return budget.held(waiter.tenant()) == 0;
  }

  /**
   * The size at which a tenant's next response should end; 0 when the tenant has no capacity.
   * Reserves nothing. A tenant that holds nothing gets a small response even from a budget that
   * others have exhausted, until it is overdrawn by half.
   */
  public synchronized long allowance(UUID tenant) {
    long available = budget.available(tenant);
    if (available > 0) {
      return Math.max(available / PARTS, Math.min(available, PART_BYTES_MIN));
    }
    return budget.held(tenant) == 0 && budget.free() > -budget.capacity() / 2 ? SMALL_BYTES : 0;
  }

  /**
   * The {@link #allowance} of a pop. It is never 0 for a tenant that holds nothing, so the caller
   * must observe the {@link #pressure} too.
   */
  public synchronized long popAllowance(UUID tenant) {
    long allowance = allowance(tenant);
    return allowance == 0 && budget.held(tenant) == 0 ? SMALL_BYTES : allowance;
  }

  public synchronized Pressure pressure(UUID tenant) {
    long left = budget.free() + budget.held(tenant);
    if (left > 0) {
      return Pressure.NONE;
    }
    return left > -budget.capacity() / 2 ? Pressure.EXHAUSTED : Pressure.OVERDRAWN;
  }

  private synchronized void add(UUID tenant, long bytes) {
    if (bytes > 0) {
      budget.take(tenant, bytes);
    } else {
      budget.giveBack(tenant, -bytes);
      grant();
    }
  }

  /** Counts a refusal, and returns the 429 for a tenant without capacity. */
  public synchronized HttpProblem noCapacity() {
    refusals++;
    return new HttpProblem(429, refusal, "rate_limited", 1);
  }

  public long budgetBytes() {
    return budget.capacity();
  }

  /** The unreserved bytes; negative while tenants' first shares overdraw the budget. */
  public long freeBytes() {
    return budget.free();
  }

  public BudgetUse use() {
    return budget.use();
  }

  /** The number of requests that wait for capacity. */
  public synchronized int waiting() {
    return waiting.size();
  }

  public synchronized long refusals() {
    return refusals;
  }
}
