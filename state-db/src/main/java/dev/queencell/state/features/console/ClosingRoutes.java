package dev.queencell.state.features.console;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.state.control.Closings;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Tenants;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Caller;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;

/**
 * The routes that show a closed tenant's pending deletion to its members, and let an admin of any
 * of its clusters (sets of queues), or an operator, reopen the tenant.
 */
public record ClosingRoutes(TransactionRunner transactions, ConsoleRoutes console) {
  public void addTo(RoutesConfig routes) {
    routes.get(Caller.FRONT + "/api/console/closing", json(this::show));
    routes.post(Caller.FRONT + "/api/console/reopen", json(this::reopenAsAdmin));
    routes.post("/api/cp/tenants/{slug}/reopen", json(this::reopenAsOperator));
  }

  private Object show(Context ctx) {
    var clusterId = console.enterEvenIfSuspended(ctx).clusterId();
    var closing = transactions.read(tx -> Closings.of(tx, Clusters.get(tx, clusterId).tenantId()));
    return JsonResponses.of("closing", closing.orElse(null));
  }

  /**
   * Does not count among the tenant's daily changes, which whoever closed the tenant could have
   * used up.
   */
  private Object reopenAsAdmin(Context ctx) {
    var visit = console.enterEvenIfSuspended(ctx);
    visit.requireAdmin();
    var person = visit.person();
    var slug = transactions.read(tx -> Clusters.get(tx, visit.clusterId())).tenantSlug();
    return TransactionRunner.asOperator(person.id(), () -> reopen(slug, person.account().email()));
  }

  private Object reopenAsOperator(Context ctx) {
    return reopen(Field.path(ctx, "slug", "tenant slug").slug(), "the operator");
  }

  private Object reopen(String slug, String by) {
    return transactions.write(tx ->
        JsonResponses.ok()
            .put("reopened", Closings.reopen(tx, slug, by))
            .put("status", Tenants.bySlug(tx, slug).status()));
  }
}
