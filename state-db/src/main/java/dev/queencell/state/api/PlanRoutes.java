package dev.queencell.state.api;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.state.control.Plans;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import dev.queencell.state.policy.EffectiveLimits;
import dev.queencell.state.usage.MonthlyQuotas;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.List;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code /api/cp/plans}: lists, creates, changes and deletes plans (named sets of tenant limits and
 * features).
 */
public record PlanRoutes(TransactionRunner transactions, MonthlyQuotas quotas) {
  /** A push, a pop and an acknowledgement. */
  private static final double REQUESTS_PER_SINGLE_MESSAGE = 3;

  /** A message counts against the rate of messages at its push and at its delivery. */
  private static final double COUNTS_PER_MESSAGE = 2;

  public void addTo(RoutesConfig routes) {
    routes.get("/api/cp/plans", json(ctx -> list()));
    routes.put("/api/cp/plans/{code}", json(this::define));
    routes.delete("/api/cp/plans/{code}", json(this::delete));
  }

  private Object list() {
    var plans = transactions.rows("plans/list", TransactionRunner.ROWS_MAX);
    return JsonResponses.of("plans", plans.stream().map(PlanRoutes::shown).toList());
  }

  private Object define(Context ctx) {
    var code = Field.path(ctx, "code", "plan code").slug();
    var body = Field.body(ctx);
    var like = body.optional("like").label();
    var cellClass = body.optional("cell_class").choice(List.of("shared", "dedicated"));
    boolean onlyNew = body.optional("only_new").or(false).flag();
    var named = ((ObjectNode) body.value()).without(List.of("like", "only_new", "cell_class"));
    var wanted =
        new Plans.Definition(
            code,
            like,
            onlyNew,
            cellClass,
            LimitOverrides.check(new Field("", named, true, body.onRead())));
    var defined = transactions.write(tx -> Plans.define(tx, wanted));
    if (!defined.created() && wanted.terms().has(PlanLimit.MONTHLY_MSGS_QUOTA.column())) {
      quotas.judgeAll();
    }
    return shown(defined.plan())
        .put("created", defined.created())
        .set("changes", defined.changes());
  }

  private Object delete(Context ctx) {
    var code = Field.path(ctx, "code", "plan code").slug();
    return JsonResponses.of("existed", transactions.write(tx -> Plans.delete(tx, code)));
  }

  /**
   * Adds the limits in force, and how many messages a second the plan carries when each is sent by
   * itself.
   */
  private static ObjectNode shown(ObjectNode plan) {
    double perSecond =
        Math.min(
            rate(plan, PlanLimit.MAX_REQ_PER_SEC) / REQUESTS_PER_SINGLE_MESSAGE,
            rate(plan, PlanLimit.MAX_MSGS_PER_SEC) / COUNTS_PER_MESSAGE);
    var rounded =
        Double.isFinite(perSecond) ? Double.valueOf(Math.rint(perSecond * 10) / 10) : null;
    var limits = EffectiveLimits.toJson(EffectiveLimits.ofRow(plan, null));
    return plan.without("id").put("single_msgs_per_sec", rounded).set("limits", limits);
  }

  private static double rate(ObjectNode plan, PlanLimit limit) {
    var value = plan.get(limit.column());
    return value.isNull() ? Double.POSITIVE_INFINITY : value.asDouble();
  }
}
