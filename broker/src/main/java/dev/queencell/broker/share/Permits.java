package dev.queencell.broker.share;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import dev.queencell.platform.share.FairQueue;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A semaphore that shares a few permits fairly among tenants, through a {@link FairQueue}. Light
 * tenants are served first, round robin. Heavy tenants, which have recently caused much work (see
 * {@link WorkPace}), follow when their throttle allows, the least loaded first. A heavy tenant
 * holds one permit at a time, and never gets the last free one of several. Thread-safe.
 */
public final class Permits {
  private final int permitsPerTenantMax;
  private final WorkPace pace;
  private final long advanceNanos;
  private final Budget<UUID> permits;
  private final FairQueue<UUID, PermitRequest> waiting = new FairQueue<>(PermitRequest::tenant);
  private boolean isRetryScheduled;
  private long turns;
  private long refusals;

  /** When the throttle admits the next heavy request; empty if none is waiting for it. */
  private OptionalLong heavyDueNanos = OptionalLong.empty();

  private record PermitRequest(UUID tenant, Consumer<Permit> then) {}

  /**
   * @param permitsPerTenantMax the most permits that one tenant holds at a time
   */
  public Permits(int permits, int permitsPerTenantMax, WorkPace pace) {
    this(permits, permitsPerTenantMax, pace, 0);
  }

  /**
   * @param advanceNanos what a heavy tenant's permit costs until its real cost is known. Without
   *     it, heavy tenants take all free permits the moment that the throttle allows one.
   */
  public Permits(int permits, int permitsPerTenantMax, WorkPace pace, long advanceNanos) {
    this.advanceNanos = advanceNanos;
    this.permits = new Budget<>(permits);
    this.permitsPerTenantMax = permitsPerTenantMax;
    this.pace = pace;
  }

  /** A fair lock for each tenant. Its clock stands still, so no tenant ever gets heavy. */
  public static Permits oneForEachTenant() {
    return new Permits(Integer.MAX_VALUE, 1, new WorkPace(1, () -> 0));
  }

  /** A permit that a tenant holds. Release it by exactly one call of an {@code end} method. */
  public final class Permit {
    private final UUID tenant;
    private final long beginNanos = pace.nanoTime();
    private final long advanceNanos;

    private Permit(UUID tenant, long advanceNanos) {
      this.tenant = tenant;
      this.advanceNanos = advanceNanos;
      pace.takeAdvance(advanceNanos);
    }

    /** Releases the permit, and charges the time for which it was held. */
    public void end() {
      endAtMost(Long.MAX_VALUE);
    }

    /** The same for work that can't have cost more than a bound, however long it took. */
    public void endAtMost(long costNanosMax) {
      end(Math.min(pace.nanoTime() - beginNanos, costNanosMax));
    }

    /** Releases the permit, and charges the given cost instead. */
    public void end(long costNanos) {
      pace.charge(tenant, costNanos, advanceNanos);
      synchronized (Permits.this) {
        permits.giveBack(tenant, 1);
        dispatch();
      }
    }
  }

  /**
   * Requests a permit asynchronously, behind the tenant's earlier requests.
   *
   * @param then gets the permit, on any thread; it must neither block nor release the permit itself
   */
  public synchronized void ask(UUID tenant, Consumer<Permit> then) {
    pace.active(tenant);
    heavyDueNanos = waiting.isEmpty() ? OptionalLong.empty() : heavyDueNanos;
    waiting.add(new PermitRequest(tenant, then));
    dispatch();
  }

  /**
   * Waits for a permit.
   *
   * @throws HttpProblem 429 after the timeout
   */
  public Permit take(UUID tenant, long waitMsMax) {
    return await(tenant, waitMsMax)
        .orElseThrow(() -> new HttpProblem(429, "too many reads are in flight", "rate_limited", 1));
  }

  /** Waits for a permit; empty after the timeout or an interrupt. */
  public Optional<Permit> await(UUID tenant, long waitMsMax) {
    var given = new ArrayDeque<Permit>(1);
    var came = new CountDownLatch(1);
    Consumer<Permit> then =
        permit -> {
          given.add(permit);
          came.countDown();
        };
    ask(tenant, then);
    Interrupts.await(() -> came.await(waitMsMax, TimeUnit.MILLISECONDS));
    synchronized (this) {
      if (waiting.remove(new PermitRequest(tenant, then))) {
        refusals++;
      }
      return Optional.ofNullable(given.poll());
    }
  }

  private void dispatch() {
    while (permits.free() > 0 && !waiting.isEmpty()) {
      var light = waiting.poll(waiter -> mayBeginAsLight(waiter.tenant));
      var next = light == null ? pollHeavy() : light;
      if (next == null) {
        return;
      }
      permits.take(next.tenant, 1);
      turns++;
      next.then.accept(new Permit(next.tenant, light == null ? advanceNanos : 0));
    }
  }

  private boolean mayBeginAsLight(UUID tenant) {
    return permits.held(tenant) < permitsPerTenantMax && pace.heavyLoad(tenant) == 0;
  }

  /** The request of the least loaded heavy tenant; null when no heavy tenant may begin now. */
  private PermitRequest pollHeavy() {
    if (permits.free() == 1 && permits.capacity() > 1) {
      return null;
    }
    var lightest =
        waiting.heads().stream()
            .filter(waiter -> permits.held(waiter.tenant) == 0)
            .min(Comparator.comparingDouble(waiter -> pace.heavyLoad(waiter.tenant)));
    long waitNanos = lightest.map(waiter -> heavyWaitNanos(waiter.tenant)).orElse(0L);
    if (waitNanos > 0 && !isRetryScheduled) {
      isRetryScheduled = true;
      CompletableFuture.delayedExecutor(waitNanos, TimeUnit.NANOSECONDS, Runnable::run)
          .execute(this::retry);
    }
    return lightest.isEmpty() || waitNanos > 0 ? null : waiting.poll(lightest.get()::equals);
  }

  /**
   * Later work does not prolong a wait. All semaphores share the throttle, and one with a steady
   * stream of requests would otherwise keep it overdrawn for the others.
   */
  private long heavyWaitNanos(UUID tenant) {
    long now = pace.nanoTime();
    long paceNanos = pace.waitNanos(tenant);
    long waitNanos = Math.min(paceNanos, heavyDueNanos.orElse(now + paceNanos) - now);
    heavyDueNanos = waitNanos > 0 ? OptionalLong.of(now + waitNanos) : OptionalLong.empty();
    return waitNanos;
  }

  private synchronized void retry() {
    isRetryScheduled = false;
    dispatch();
  }

  /** The tenants that hold a permit now. */
  public synchronized List<UUID> holders() {
    return permits.holders();
  }

  public BudgetUse use() {
    return permits.use();
  }

  /** The number of requests that wait for a permit. */
  public synchronized int waiting() {
    return waiting.size();
  }

  /** The number of permits granted. */
  public synchronized long turns() {
    return turns;
  }

  /** The number of requests that timed out waiting for a permit. */
  public synchronized long refusals() {
    return refusals;
  }
}
