package dev.queencell.platform.share;

/**
 * A token bucket that starts full and may go into debt. To reject what exceeds the rate, use {@link
 * #tryTake}. To delay it instead, use {@link #take} and wait for {@link #waitNanos}.
 *
 * <p>Every call passes the current time, from one clock like {@link System#nanoTime}. An earlier
 * time is allowed, so that work can be charged from its start. Never allocates. Thread-safe.
 */
public final class Throttle {
  /** The balance counts billionths of a unit, which keeps whole rates and amounts exact. */
  private static final double SCALE = 1e9;

  private double perSecond;
  private double burst;
  private double balance;
  private long balanceAtNanos;

  /**
   * @param perSecond units that come in each second; with 0 a debt is never paid
   * @param burst the most units that a rest saves up
   */
  public Throttle(double perSecond, double burst, long nanoTime) {
    this.perSecond = perSecond;
    this.burst = burst;
    set(burst * SCALE, nanoTime);
  }

  /**
   * A pace whose units are nanoseconds of work, so that the work keeps at most so many CPUs busy.
   *
   * @param restNanosMax the longest rest that counts towards later work
   */
  public static Throttle ofCpus(double cpus, long restNanosMax, long nanoTime) {
    return new Throttle(cpus * 1e9, cpus * restNanosMax, nanoTime);
  }

  /**
   * A pace for a job that works in steps with {@link #takeAvailable}. It starts empty. A slow step
   * is made up for by a larger next one, up to the units of one second.
   */
  public static Throttle ofSteps(int perSecond, long nanoTime) {
    // The burst also holds a fraction of a unit, or a low rate would lose one at every step.
    var pace = new Throttle(perSecond, perSecond + 0.999, nanoTime);
    pace.emptyAt(nanoTime);
    return pace;
  }

  /** Takes and returns the whole units that are there, up to a bound; perhaps none. */
  public synchronized int takeAvailable(int unitsMax, long nanoTime) {
    int units = Math.clamp((long) available(nanoTime), 0, unitsMax);
    take(units, nanoTime);
    return units;
  }

  /** Takes units if all of them are there. */
  public synchronized boolean tryTake(long units, long nanoTime) {
    boolean granted = balance(nanoTime) >= units * SCALE;
    if (granted) {
      take(units, nanoTime);
    }
    return granted;
  }

  /** Takes units, into debt if need be. A negative number gives units back. */
  public synchronized void take(long units, long nanoTime) {
    set(balance(nanoTime) - units * SCALE, nanoTime);
  }

  /** The units that are there, with their fraction; negative in debt. */
  public synchronized double available(long nanoTime) {
    return balance(nanoTime) / SCALE;
  }

  /** How long until the debt is paid; 0 without debt. */
  public long waitNanos(long nanoTime) {
    return waitNanos(0, nanoTime);
  }

  /** How long until so many units have come in, ignoring the limit of the burst. */
  public synchronized long waitNanos(long units, long nanoTime) {
    double missing = units * SCALE - balance(nanoTime);
    return missing <= 0 ? 0 : (long) Math.ceil(missing / perSecond);
  }

  /** Drops the debt that would take longer to pay, so that a flood's delay ends soon after it. */
  public synchronized void limitWait(long waitNanosMax, long nanoTime) {
    if (balance(nanoTime) < -waitNanosMax * perSecond) {
      set(-waitNanosMax * perSecond, nanoTime);
    }
  }

  /** Drops savings and debt: the bucket is empty at this time, which may lie ahead. */
  public synchronized void emptyAt(long nanoTime) {
    set(0, nanoTime);
  }

  /** Changes rate and burst. The balance or debt stays, up to the new burst. */
  public synchronized void change(double newPerSecond, double newBurst, long nanoTime) {
    set(balance(nanoTime), nanoTime);
    perSecond = newPerSecond;
    burst = newBurst;
  }

  private double balance(long nanoTime) {
    return Math.min(burst * SCALE, balance + (nanoTime - balanceAtNanos) * perSecond);
  }

  private void set(double newBalance, long nanoTime) {
    balance = newBalance;
    balanceAtNanos = nanoTime;
  }
}
