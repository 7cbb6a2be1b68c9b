package dev.queencell.broker.share;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.process.BudgetUse;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A few places at something that tenants use in turn; each tenant's own requests keep their order.
 * Tenants that are not heavy come first, one after the other. Of the heavy ones the least loaded is
 * next, when the {@link WorkPace} allows; it gets one place at a time, and of several places never
 * the last. Thread-safe.
 */
public final class Turns {
  private final int places;
  private final int placesOfOneMax;
  private final WorkPace pace;
  private final Map<UUID, ArrayDeque<Consumer<Turn>>> lines = new LinkedHashMap<>();
  private final Map<UUID, Integer> running = new HashMap<>();
  private int free;
  private boolean looksAgain;
  private long refusals;

  public Turns(int places, int placesOfOneMax, WorkPace pace) {
    this.places = places;
    this.placesOfOneMax = placesOfOneMax;
    this.pace = pace;
    this.free = places;
  }

  /** A tenant's use of a place. Exactly one of the two methods ends it. */
  public final class Turn {
    private final UUID tenant;
    private final long beginNanos = pace.nanoTime();

    private Turn(UUID tenant) {
      this.tenant = tenant;
    }

    /** Frees the place, and charges the time for which it was held. */
    public void end() {
      end(pace.nanoTime() - beginNanos);
    }

    /** Frees the place, and charges a cost that the caller knows better. */
    public void end(long costNanos) {
      pace.charge(tenant, costNanos);
      synchronized (Turns.this) {
        running.compute(tenant, (_, own) -> own == 1 ? null : own - 1);
        free++;
        dispatch();
      }
    }
  }

  /**
   * Joins the tenant's line.
   *
   * @param then gets the turn, on any thread; it must neither block nor end the turn itself
   */
  public synchronized void ask(UUID tenant, Consumer<Turn> then) {
    pace.active(tenant);
    lines.computeIfAbsent(tenant, _ -> new ArrayDeque<>()).add(then);
    dispatch();
  }

  /**
   * Waits for a turn.
   *
   * @throws HttpProblem 429 when none comes in time
   */
  public Turn take(UUID tenant, long waitMsMax) {
    var given = new ArrayDeque<Turn>(1);
    var came = new CountDownLatch(1);
    Consumer<Turn> then =
        turn -> {
          given.add(turn);
          came.countDown();
        };
    ask(tenant, then);
    Interrupts.await(() -> came.await(waitMsMax, TimeUnit.MILLISECONDS));
    synchronized (this) {
      if (!given.isEmpty()) {
        return given.remove();
      }
      lines.computeIfPresent(
          tenant, (_, line) -> line.remove(then) && line.isEmpty() ? null : line);
      refusals++;
    }
    throw new HttpProblem(429, "too many reads are under way", "rate_limited", 1);
  }

  private void dispatch() {
    for (var tenant = next(); tenant != null; tenant = next()) {
      var line = lines.remove(tenant);
      var then = line.remove();
      if (!line.isEmpty()) {
        lines.put(tenant, line);
      }
      free--;
      running.merge(tenant, 1, Integer::sum);
      then.accept(new Turn(tenant));
    }
  }

  /** The tenant whose turn it is; null for nobody now. */
  private UUID next() {
    if (free == 0) {
      return null;
    }
    UUID lightestHeavy = null;
    double least = Double.MAX_VALUE;
    for (var tenant : lines.keySet()) {
      int own = running.getOrDefault(tenant, 0);
      double load = pace.heavyLoad(tenant);
      if (load == 0 && own < placesOfOneMax) {
        return tenant;
      }
      if (own == 0 && (free > 1 || places == 1) && load < least) {
        lightestHeavy = tenant;
        least = load;
      }
    }
    long waitNanos = lightestHeavy == null ? 0 : pace.waitNanos(lightestHeavy);
    if (waitNanos > 0 && !looksAgain) {
      looksAgain = true;
      CompletableFuture.delayedExecutor(waitNanos, TimeUnit.NANOSECONDS, Runnable::run)
          .execute(this::lookAgain);
    }
    return waitNanos > 0 ? null : lightestHeavy;
  }

  private synchronized void lookAgain() {
    looksAgain = false;
    dispatch();
  }

  public synchronized BudgetUse use() {
    return new BudgetUse(places - free, places);
  }

  /** Requests that wait for a turn. */
  public synchronized int waiting() {
    return lines.values().stream().mapToInt(ArrayDeque::size).sum();
  }

  /** Requests that got no turn in time. */
  public synchronized long refusals() {
    return refusals;
  }
}
