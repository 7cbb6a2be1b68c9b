package dev.queencell.api.plan;

import dev.queencell.platform.HttpProblem;
import java.util.function.UnaryOperator;

/**
 * The names of the HTTP headers in which a proxy sends a broker the limits of a tenant's plan. A
 * header is left out while its limit does not apply.
 */
public final class PlanHeaders {
  /**
   * {@link PlanLimit#DEFAULT_RETENTION_SECONDS}, or 0 for none. A request without it changes
   * nothing.
   */
  public static final String DEFAULT_RETENTION_SECONDS = "x-queen-default-retention-seconds";

  /** {@link PlanLimit#MAX_PARTITIONS_PER_QUEUE}; missing while no such cap is enforced. */
  public static final String PARTITIONS_MAX = "x-queen-max-partitions";

  /** {@link PlanLimit#MAX_QUEUES}; missing while no such cap is enforced. */
  public static final String QUEUES_MAX = "x-queen-max-queues";

  /** {@link PlanLimit#MAX_QUEUES} in shadow mode. */
  public static final String SHADOW_QUEUES_MAX = "x-queen-shadow-max-queues";

  /** {@link PlanLimit#MAX_PARTITIONS_PER_QUEUE} in shadow mode. */
  public static final String SHADOW_PARTITIONS_MAX = "x-queen-shadow-max-partitions";

  /** {@link PlanLimit#MAX_MESSAGE_GROUPS}; missing while no such cap is enforced. */
  public static final String MESSAGE_GROUPS_MAX = "x-queen-max-message-groups";

  /** {@link PlanLimit#MAX_SCHEDULES}; missing while no such cap is enforced. */
  public static final String SCHEDULES_MAX = "x-queen-max-schedules";

  /** {@link PlanLimit#MAX_GROUPS}, with a pop or a seek. */
  public static final String GROUPS_MAX = "x-queen-max-groups";

  /** {@link PlanLimit#MAX_OPEN_MESSAGES}, with a pop. */
  public static final String OPEN_MESSAGES_MAX = "x-queen-max-open-messages";

  /** {@link PlanLimit#MAX_RETAINED_BYTES}, with a pop or a write, also in shadow mode. */
  public static final String RETAINED_BYTES_MAX = "x-queen-max-retained-bytes";

  /**
   * In a response: the {@link PlanLimit#column} that has left a pop empty, has refused a request,
   * or would have refused it outside shadow mode.
   */
  public static final String LIMITED = HttpProblem.LIMITED_HEADER;

  /** The code of the plan, which labels the tenant's series of metrics. */
  public static final String CODE = "x-queen-plan";

  /** The longest code that a proxy sends. */
  public static final int CODE_CHARS_MAX = 64;

  /** The value of a limit whose header is missing. */
  public static final int NO_LIMIT = Integer.MAX_VALUE;

  private PlanHeaders() {}

  /**
   * Reads the limit in one of a request's headers.
   *
   * @throws HttpProblem 400 when the value is no number from 0 on
   */
  public static int limit(UnaryOperator<String> headers, String name) {
    var value = headers.apply(name);
    try {
      return value == null
          ? NO_LIMIT
          : (int) Math.min(NO_LIMIT, Long.parseUnsignedLong(value) & Long.MAX_VALUE);
    } catch (NumberFormatException e) {
      throw HttpProblem.badRequest("invalid " + name + " header (must be a number of 0 or more)");
    }
  }
}
