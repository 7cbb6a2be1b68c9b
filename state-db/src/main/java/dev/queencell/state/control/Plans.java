package dev.queencell.state.control;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.state.policy.EffectiveLimits;
import dev.queencell.state.policy.Features;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * Creates, changes and deletes plans (named sets of limits and features). A change applies to all
 * clusters (tenants' sets of queues) of the plan at once.
 */
public final class Plans {
  /** Every plan is a column of the console's table, and a choice in its dialogs. */
  private static final int PLANS_MAX = 100;

  /** As a new plan's model: no limit, and no feature but {@code sqs}. */
  private static final String NONE = "none";

  private static final String COLUMNS =
      "cell_class, features, " + String.join(", ", PlanLimit.columns());

  /**
   * A request to create or change a plan.
   *
   * @param like the plan that a new plan is copied from, or {@code none}; a change ignores it
   * @param onlyNew whether an existing plan is refused
   * @param cellClass null keeps the class
   * @param terms the limits and features to set, validated like overrides; the others are kept
   */
  public record Definition(
      String code, String like, boolean onlyNew, String cellClass, ObjectNode terms) {}

  /**
   * The result of creating or changing a plan.
   *
   * @param changes the former and the new value of each column that has changed
   */
  public record Defined(ObjectNode plan, boolean created, ObjectNode changes) {}

  private Plans() {}

  /**
   * Creates or changes a plan; a repeated definition changes nothing.
   *
   * @throws HttpProblem 400 for a new plan whose {@code like} is missing or unknown, 409 when there
   *     are too many plans, or when a plan that must be new exists
   */
  public static Defined define(Mutation tx, Definition wanted) throws SQLException {
    boolean created = tx.change("plans/insert", wanted.code()) > 0;
    if (!created && wanted.onlyNew()) {
      throw Refusal.conflict("the plan %s already exists".formatted(wanted.code())).about("code");
    }
    if (created && tx.number("plans/count") > PLANS_MAX) {
      throw Refusal.conflict("there are %d plans already; change one of them".formatted(PLANS_MAX));
    }
    var before = lock(tx, wanted.code());
    var model = created ? model(tx, wanted).orElse(before) : before;
    var plan = model.deepCopy();
    plan.put("code", wanted.code());
    if (wanted.cellClass() != null) {
      plan.put("cell_class", wanted.cellClass());
    }
    plan.set("features", Features.effective(plan.get("features"), wanted.terms()));
    plan.setAll(wanted.terms().deepCopy().retain(PlanLimit.columns()));
    EffectiveLimits.keepBursts(model, plan, EffectiveLimits.ofRow(plan, null));
    var changes = changes(before, plan);
    if (created || !changes.isEmpty()) {
      tx.onTables(COLUMNS).change("plans/update", plan.toString(), wanted.code());
      tx.audit(
          AuditSubject.inCell(wanted.code()), created ? "plan_created" : "plan_changed", changes);
    }
    if (!created && !changes.isEmpty()) {
      tx.everythingChanged();
    }
    return new Defined(plan, created, changes);
  }

  /**
   * Deletes a plan that nothing uses; false where there is no such plan.
   *
   * @throws HttpProblem 409 for a plan that is in use
   */
  public static boolean delete(Mutation tx, String code) throws SQLException {
    var id = tx.one("plans/lock_for_deletion", UUID.class, code).orElse(null);
    if (id == null) {
      return false;
    }
    if (List.of(Clusters.PLAN_DEFAULT, FirstOperator.PLAN).contains(code)) {
      throw Refusal.conflict(
          "plan %s is a default of the cell, and can't be deleted".formatted(code));
    }
    if (SignUp.rules(tx).plan().equals(code)) {
      throw Refusal.conflict(
          "the sign-up uses plan %s; give it another plan first".formatted(code));
    }
    long clusters = tx.number("plans/clusters", id);
    if (clusters > 0) {
      throw Refusal.conflict(
          "plan %s is in use; give its clusters (%d) another plan first".formatted(code, clusters));
    }
    tx.audit(AuditSubject.inCell(code), "plan_deleted", lock(tx, code));
    tx.change("plans/delete", id);
    return true;
  }

  /** The plan that a new one copies; empty for {@link #NONE}. */
  private static Optional<ObjectNode> model(Mutation tx, Definition wanted) throws SQLException {
    if (wanted.code().equals(NONE)) {
      throw Refusal.invalid("a plan can't be called 'none', which means no limits in like");
    }
    if (wanted.like() == null || wanted.like().equals(wanted.code())) {
      throw Refusal.invalid(
          ("there is no plan '%s'; to create it, set like (--like) to the plan to copy,"
                  + " or to 'none' for no limits")
              .formatted(wanted.code()));
    }
    return wanted.like().equals(NONE) ? Optional.empty() : Optional.of(lock(tx, wanted.like()));
  }

  private static ObjectNode lock(Mutation tx, String code) throws SQLException {
    return tx.one("plans/lock", ObjectNode.class, code)
        .map(row -> row.without("id"))
        .orElseThrow(
            () -> Refusal.invalid("like is '%s', but there is no such plan".formatted(code)));
  }

  private static ObjectNode changes(ObjectNode before, ObjectNode after) {
    var changes = Json.object();
    for (var column : after.properties()) {
      var former = before.get(column.getKey());
      // Compared as strings, since an int node and a long node of the same value are not equal.
      if (!former.toString().equals(column.getValue().toString())) {
        changes.putArray(column.getKey()).add(former).add(column.getValue());
      }
    }
    return changes;
  }
}
