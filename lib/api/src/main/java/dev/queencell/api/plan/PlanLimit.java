package dev.queencell.api.plan;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The limits that a pricing plan sets, and that can be overridden for one cluster (a tenant's set
 * of queues). A value is a whole number from {@link #min()}. A limit without a value is unlimited,
 * except for a burst (a token bucket's capacity), which defaults to {@value #BURST_DEFAULT_SECONDS}
 * seconds of its rate.
 *
 * <p>{@code docs/contributors/extending.md} lists the steps for adding a limit.
 */
public enum PlanLimit {
  MAX_REQ_PER_SEC(Type.RATE, 0),
  REQ_BURST(MAX_REQ_PER_SEC),
  MAX_MSGS_PER_SEC(Type.RATE, 0),
  MSGS_BURST(MAX_MSGS_PER_SEC),
  MAX_QUEUES(Type.CAP, 0),
  MAX_PARTITIONS_PER_QUEUE(Type.CAP, 0),
  MAX_PARKED_POPS(Type.CAP, 0),
  MAX_PAYLOAD_BYTES(Type.SIZE, 0),
  MAX_BATCH_ITEMS(Type.SIZE, 0),
  MAX_RETAINED_BYTES(Type.QUOTA, 0),
  MAX_RETENTION_SECONDS(Type.CAP, 0),
  MONTHLY_MSGS_QUOTA(Type.QUOTA, 0),
  MAX_GROUPS(Type.CAP, 0),
  MAX_CONNECTIONS(Type.CAP, 0),
  MAX_BYTES_PER_SEC(Type.RATE, 1),
  MAX_MESSAGE_GROUPS(Type.CAP, 0),
  MAX_OPEN_MESSAGES(Type.CAP, 0),
  MAX_SCHEDULES(Type.CAP, 0),
  MAX_TARGET_CALLS(Type.CAP, 0),
  DEFAULT_RETENTION_SECONDS(Type.DEFAULT, 1),
  MAX_IDLE_DAYS(Type.AGE, 1),
  MAX_DORMANT_DAYS(Type.AGE, 7);

  /**
   * The kinds of plan limit, by what the value means. Sizes and quotas always refuse a request that
   * exceeds them; rates and caps only while the operator has enforcement switched on.
   */
  public enum Type {
    /** So many units a second. */
    RATE,
    /** So many units of a rate at once. */
    BURST,
    /** So many units may exist at one time. */
    CAP,
    /** So many units in one request. */
    SIZE,
    /** So many units may be used up; then pushes are blocked. */
    QUOTA,
    /** So many units apply where a tenant has chosen nothing; refuses nothing. */
    DEFAULT,
    /** So many units may pass; then the tenant-state service acts, enforced or not. */
    AGE
  }

  public static final long BURST_DEFAULT_SECONDS = 2;

  private static final List<String> COLUMNS =
      Arrays.stream(values()).map(PlanLimit::column).toList();

  private final String column = name().toLowerCase(Locale.ROOT);
  private final Type type;
  private final long min;
  private final PlanLimit rate;

  PlanLimit(Type type, long min) {
    this.type = type;
    this.min = min;
    this.rate = null;
  }

  /** The burst of a rate. */
  PlanLimit(PlanLimit rate) {
    this.type = Type.BURST;
    this.min = rate.min;
    this.rate = rate;
  }

  /** The limit of a name in SQL or JSON. */
  public static Optional<PlanLimit> named(String column) {
    return Arrays.stream(values()).filter(limit -> limit.column.equals(column)).findFirst();
  }

  /** Every name, in the order of the table. */
  public static List<String> columns() {
    return COLUMNS;
  }

  /** The name in SQL and in JSON. */
  public String column() {
    return column;
  }

  public Type type() {
    return type;
  }

  /** The least value; the greatest is {@link Long#MAX_VALUE}. */
  public long min() {
    return min;
  }

  /** The rate from which a burst takes its default; nothing for a limit of another type. */
  public Optional<PlanLimit> rate() {
    return Optional.ofNullable(rate);
  }

  /** The burst of a rate that has none of its own. */
  public static long defaultBurst(long perSecond) {
    return perSecond > Long.MAX_VALUE / BURST_DEFAULT_SECONDS
        ? Long.MAX_VALUE
        : perSecond * BURST_DEFAULT_SECONDS;
  }
}
