package dev.queencell.broker.engine;

import dev.queencell.api.plan.PlanHeaders;
import java.util.function.UnaryOperator;

/** The most schedules that a tenant may have. A proxy names it with each call that may make one. */
public final class ScheduleLimit {
  public static final int NONE = GroupLimit.NONE;

  private ScheduleLimit() {}

  /** Reads the limit from a request's headers, like {@link GroupLimit#parse(String)}. */
  public static int of(UnaryOperator<String> headers) {
    return GroupLimit.parse(PlanHeaders.SCHEDULES_MAX, headers.apply(PlanHeaders.SCHEDULES_MAX));
  }
}
