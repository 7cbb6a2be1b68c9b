package dev.queencell.state.policy;

import java.util.Locale;

/**
 * The level of a cluster's monthly message count against its quota: below the warning threshold,
 * warned, or blocked. A cluster is a tenant's set of queues. Without a quota the level is always
 * {@code NONE}.
 */
public enum MonthlyQuota {
  /** Below the warning threshold. */
  NONE,
  /** The warning threshold is reached. */
  WARNED,
  /** The quota is reached: no more pushes this month. */
  BLOCKED;

  private static final long PERCENT = 100;

  public String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * The level of a count.
   *
   * @param quota null for no quota
   * @param warnPercent of the quota, 1 to 100
   */
  public static MonthlyQuota of(long msgs, Long quota, int warnPercent) {
    if (quota == null) {
      return NONE;
    }
    if (msgs >= quota) {
      return BLOCKED;
    }
    return msgs >= share(quota, warnPercent) ? WARNED : NONE;
  }

  /** The level of that name. */
  public static MonthlyQuota named(String wireName) {
    return valueOf(wireName.toUpperCase(Locale.ROOT));
  }

  /** Percent of a quota, rounded up, without overflow. */
  private static long share(long quota, int percent) {
    return quota / PERCENT * percent + Math.ceilDiv(quota % PERCENT * percent, PERCENT);
  }
}
