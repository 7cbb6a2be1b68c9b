package dev.queencell.api.plan;

/**
 * The headers in which a proxy tells a broker the terms for a tenant's new queues, partitions and
 * schedules. They come with every request that may make one.
 */
public final class PlanHeaders {
  /**
   * {@link PlanLimit#DEFAULT_RETENTION_SECONDS}, or 0 for none. A request without it tells nothing.
   */
  public static final String DEFAULT_RETENTION_SECONDS = "x-queen-default-retention-seconds";

  /** {@link PlanLimit#MAX_PARTITIONS_PER_QUEUE}; missing while no such cap is enforced. */
  public static final String PARTITIONS_MAX = "x-queen-max-partitions";

  /** {@link PlanLimit#MAX_SCHEDULES}; missing while no such cap is enforced. */
  public static final String SCHEDULES_MAX = "x-queen-max-schedules";

  /** {@link PlanLimit#MAX_RETAINED_BYTES}, with a pop: it bounds the rows of deferred messages. */
  public static final String RETAINED_BYTES_MAX = "x-queen-max-retained-bytes";

  /** In the answer to a pop that got nothing because of {@link PlanLimit#MAX_OPEN_MESSAGES}. */
  public static final String LIMITED = "x-queen-limited";

  /** The code of the plan, which labels the tenant's series of metrics. */
  public static final String CODE = "x-queen-plan";

  /** The longest code that a proxy tells. */
  public static final int CODE_CHARS_MAX = 64;

  private PlanHeaders() {}
}
