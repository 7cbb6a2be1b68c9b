package dev.queencell.broker.share;

import dev.queencell.platform.share.Throttle;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Throttles tenants whose long reads and background work would use up the CPU of the broker and its
 * database. A container (cgroup) that reaches its CPU cap is paused for the rest of the scheduling
 * period, so fair queueing alone would not protect a quiet tenant.
 *
 * <p>A tenant's <em>load</em> is the duration of its long work, with a half-life of one second. A
 * tenant is <em>heavy</em> when its load exceeds that of a few short reads, and another tenant has
 * been active recently. All heavy tenants share a fraction of the CPUs, and wait while they have
 * overdrawn it. The broker can't see PostgreSQL's CPU time, so work of unknown size is charged its
 * elapsed time. Thread-safe.
 */
public final class WorkPace {
  /** The fraction of the CPUs for heavy tenants. */
  private static final double HEAVY_PART = 0.4;

  private static final long MS = 1_000_000;
  private static final long LIGHT_NANOS_MAX = 25 * MS;
  private static final double HALF_LIFE_NANOS = 1_000.0 * MS;

  /** A tenant counts as active for this long after its last request. */
  private static final long ACTIVE_NANOS = 10_000 * MS;

  /** The most credit that idle time accumulates; well below a control group's period of 100 ms. */
  private static final long CREDIT_NANOS = 30 * MS;

  /** One tenant's slow statement must not hold up the other heavy tenants for long. */
  private static final long DEBT_NANOS_MAX = 200 * MS;

  private final Map<UUID, Load> loads = new HashMap<>();
  private final Map<UUID, Integer> inLongSteps = new HashMap<>();
  private final LongSupplier clock;

  /** The work of all heavy tenants together. */
  private final Throttle heavyWork;

  private long sweptNanos;

  /** The tenant that was active last, when that was, and when any other tenant was. */
  private UUID latest;

  private long latestNanos;
  private long otherNanos;

  private record Load(double nanos, long atNanos) {
    double at(long nanoTime) {
      return nanos * Math.pow(0.5, (nanoTime - atNanos) / HALF_LIFE_NANOS);
    }
  }

  /**
   * @param clock like {@link System#nanoTime}
   */
  public WorkPace(int processors, LongSupplier clock) {
    this.clock = clock;
    long now = clock.getAsLong();
    heavyWork = Throttle.ofCpus(processors * HEAVY_PART, CREDIT_NANOS, now);
    heavyWork.emptyAt(now);
    sweptNanos = now;
    latestNanos = now - ACTIVE_NANOS;
    otherNanos = latestNanos;
  }

  long nanoTime() {
    return clock.getAsLong();
  }

  /** Records a request of a tenant. */
  public synchronized void active(UUID tenant) {
    if (tenant.equals(Payer.BROKER_ITSELF)) {
      return;
    }
    if (!tenant.equals(latest)) {
      latest = tenant;
      otherNanos = latestNanos;
    }
    latestNanos = nanoTime();
  }

  /**
   * Makes a tenant heavy until the result is closed, for work whose single steps are long. By its
   * load alone, each of many tenants would take such a step unthrottled, and again after each wait.
   */
  public synchronized AutoCloseable beginLongSteps(UUID tenant) {
    inLongSteps.merge(tenant, 1, Integer::sum);
    return () -> endLongSteps(tenant);
  }

  private synchronized void endLongSteps(UUID tenant) {
    inLongSteps.computeIfPresent(tenant, (_, requests) -> requests == 1 ? null : requests - 1);
  }

  /** Adds work that has just ended to its tenant's load. */
  public void charge(UUID tenant, long tookNanos) {
    charge(tenant, tookNanos, 0);
  }

  /** Takes from the heavy tenants' time for work that begins; {@link #charge} settles it. */
  synchronized void takeAdvance(long advanceNanos) {
    heavyWork.take(advanceNanos, nanoTime());
  }

  synchronized void charge(UUID tenant, long tookNanos, long advanceNanos) {
    if (tenant.equals(Payer.BROKER_ITSELF) || tookNanos + advanceNanos == 0) {
      return;
    }
    long now = nanoTime();
    loads.put(tenant, new Load(load(tenant, now) + tookNanos, now));
    if (advanceNanos > 0 || heavyLoad(tenant) > 0) {
      heavyWork.take(tookNanos - advanceNanos, now - tookNanos);
      heavyWork.limitWait(DEBT_NANOS_MAX, now);
    }
    if (now - sweptNanos > ACTIVE_NANOS) {
      sweptNanos = now;
      loads.values().removeIf(load -> load.at(now) < MS);
    }
  }

  /** The load of a heavy tenant in nanoseconds; 0 for any other. */
  synchronized double heavyLoad(UUID tenant) {
    long now = nanoTime();
    boolean alone = now - (tenant.equals(latest) ? otherNanos : latestNanos) >= ACTIVE_NANOS;
    double load = load(tenant, now) + (inLongSteps.containsKey(tenant) ? LIGHT_NANOS_MAX + 1 : 0);
    return !alone && load > LIGHT_NANOS_MAX ? load : 0;
  }

  /** How long a tenant's next step of long work has to wait. */
  public synchronized long waitNanos(UUID tenant) {
    return heavyLoad(tenant) > 0 ? heavyWork.waitNanos(nanoTime()) : 0;
  }

  /** The number of tenants that are heavy now. */
  public synchronized long heavyTenants() {
    return Stream.concat(loads.keySet().stream(), inLongSteps.keySet().stream())
        .distinct()
        .filter(tenant -> heavyLoad(tenant) > 0)
        .count();
  }

  private double load(UUID tenant, long now) {
    var load = loads.get(tenant);
    return load == null ? 0 : load.at(now);
  }
}
