package dev.queencell.state.features.incident;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.state.api.ClusterRoutes;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.features.console.ConsoleRoutes;
import dev.queencell.state.http.Caller;
import dev.queencell.state.http.Field;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.UUID;

/**
 * The routes that show the open incidents (such as stalled consumer groups) of a cluster (a
 * tenant's set of queues) and change the settings of their mails, for its members and for
 * operators.
 */
public record IncidentRoutes(TransactionRunner transactions, ConsoleRoutes console) {
  private static final String OF_MEMBERS = Caller.FRONT + "/api/console/incidents";
  private static final String OF_OPERATORS = "/api/cp/clusters/{ref}/incidents";
  private static final int QUEUE_CHARS_MAX = 255;

  public void addTo(RoutesConfig routes) {
    routes.get(OF_MEMBERS, json(ctx -> show(console.enter(ctx, false).clusterId())));
    routes.put(OF_MEMBERS, json(this::setMailAsAdmin));
    routes.get(OF_OPERATORS, json(ctx -> show(clusterId(ctx))));
    routes.put(OF_OPERATORS, json(ctx -> setMail(transactions, ctx, clusterId(ctx))));
  }

  private Object show(UUID clusterId) {
    return transactions.read(tx -> Incidents.of(tx, clusterId));
  }

  private Object setMailAsAdmin(Context ctx) {
    var visit = console.enter(ctx, true);
    return setMail(visit.transactions(), ctx, visit.clusterId());
  }

  private static Object setMail(TransactionRunner transactions, Context ctx, UUID clusterId) {
    var body = Field.body(ctx);
    var muted = body.optional("muted").flag();
    var queue = muted == null ? null : body.required("queue").shortText(QUEUE_CHARS_MAX);
    var enabled =
        (muted == null ? body.required("mail_enabled") : body.optional("mail_enabled")).flag();
    return transactions.write(tx -> {
      if (enabled != null) {
        Incidents.setMail(tx, clusterId, enabled);
      }
      if (muted != null) {
        Incidents.setMuted(tx, clusterId, queue, muted);
      }
      return Incidents.of(tx, clusterId);
    });
  }

  private UUID clusterId(Context ctx) {
    return ClusterRoutes.named(transactions, ctx).id();
  }
}
