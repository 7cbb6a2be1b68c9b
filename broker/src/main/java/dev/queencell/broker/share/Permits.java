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
 * A semaphore whose few places tenants get from a {@link FairQueue}. Tenants that are not heavy
 * come first, round robin. Of the heavy tenants the least loaded is next, when the {@link WorkPace}
 * allows. A heavy tenant holds one place at a time, and never gets the last free one of several.
 * Thread-safe.
 */
public final class Permits {
  private final int placesOfOneMax;
  private final WorkPace pace;
  private final Budget<UUID> places;
  private final FairQueue<UUID, TurnRequest> waiting = new FairQueue<>(TurnRequest::tenant);
  private boolean isRetryScheduled;
  private long turns;
  private long refusals;

  /** The end of the wait that the pace has set for the next heavy request; empty for none. */
  private OptionalLong heavyDueNanos = OptionalLong.empty();

  private record TurnRequest(UUID tenant, Consumer<Permit> then) {}

  /**
   * @param placesOfOneMax the most places that one tenant holds at a time
   */
  public Permits(int places, int placesOfOneMax, WorkPace pace) {
    this.places = new Budget<>(places);
    this.placesOfOneMax = placesOfOneMax;
    this.pace = pace;
  }

  /** A fair lock for each tenant. Its clock stands still, so no tenant ever gets heavy. */
  public static Permits oneForEachTenant() {
    return new Permits(Integer.MAX_VALUE, 1, new WorkPace(1, () -> 0));
  }

  /** A tenant's use of a place. Exactly one of the two methods ends it. */
  public final class Permit {
    private final UUID tenant;
    private final long beginNanos = pace.nanoTime();

    private Permit(UUID tenant) {
      this.tenant = tenant;
    }

    /** Frees the place, and charges the time for which it was held. */
    public void end() {
      end(pace.nanoTime() - beginNanos);
    }

    /** Frees the place, and charges a cost that the caller knows better. */
    public void end(long costNanos) {
      pace.charge(tenant, costNanos);
      synchronized (Permits.this) {
        places.giveBack(tenant, 1);
        dispatch();
      }
    }
  }

  /**
   * Asks for a turn, behind the tenant's earlier requests.
   *
   * @param then gets the turn, on any thread; it must neither block nor end the turn itself
   */
  public synchronized void ask(UUID tenant, Consumer<Permit> then) {
    pace.active(tenant);
    heavyDueNanos = waiting.isEmpty() ? OptionalLong.empty() : heavyDueNanos;
    waiting.add(new TurnRequest(tenant, then));
    dispatch();
  }

  /**
   * Waits for a turn.
   *
   * @throws HttpProblem 429 when none comes in time
   */
  public Permit take(UUID tenant, long waitMsMax) {
    return await(tenant, waitMsMax)
        .orElseThrow(() -> new HttpProblem(429, "too many reads are in flight", "rate_limited", 1));
  }

  /** Waits for a turn; empty when none comes in time, or after an interrupt. */
  public Optional<Permit> await(UUID tenant, long waitMsMax) {
    var given = new ArrayDeque<Permit>(1);
    var came = new CountDownLatch(1);
    Consumer<Permit> then =
        turn -> {
          given.add(turn);
          came.countDown();
        };
    ask(tenant, then);
    Interrupts.await(() -> came.await(waitMsMax, TimeUnit.MILLISECONDS));
    synchronized (this) {
      if (waiting.remove(new TurnRequest(tenant, then))) {
        refusals++;
      }
      return Optional.ofNullable(given.poll());
    }
  }

  private void dispatch() {
    while (places.free() > 0 && !waiting.isEmpty()) {
      var light = waiting.poll(waiter -> mayBeginAsLight(waiter.tenant));
      var next = light == null ? pollHeavy() : light;
      if (next == null) {
        return;
      }
      places.take(next.tenant, 1);
      turns++;
      next.then.accept(new Permit(next.tenant));
    }
  }

  private boolean mayBeginAsLight(UUID tenant) {
    return places.held(tenant) < placesOfOneMax && pace.heavyLoad(tenant) == 0;
  }

  /** The request of the least loaded heavy tenant; null when no heavy tenant may begin now. */
  private TurnRequest pollHeavy() {
    if (places.free() == 1 && places.capacity() > 1) {
      return null;
    }
    var lightest =
        waiting.heads().stream()
            .filter(waiter -> places.held(waiter.tenant) == 0)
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
   * Later work does not prolong a wait. All semaphores share the pace, and one with a steady stream
   * of requests would otherwise keep it overdrawn for the others.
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

  /** The tenants that hold a place now. */
  public synchronized List<UUID> holders() {
    return places.holders();
  }

  public BudgetUse use() {
    return places.use();
  }

  /** Requests that wait for a turn. */
  public synchronized int waiting() {
    return waiting.size();
  }

  /** The turns that were given. */
  public synchronized long turns() {
    return turns;
  }

  /** Requests that got no turn in time. */
  public synchronized long refusals() {
    return refusals;
  }
}
