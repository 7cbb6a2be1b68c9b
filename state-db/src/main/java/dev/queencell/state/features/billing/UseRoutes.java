package dev.queencell.state.features.billing;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.api.grant.Grants;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.platform.token.Sha256;
import dev.queencell.state.api.Use;
import dev.queencell.state.control.Closings;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.SignUp;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.edge.EdgeViews;
import dev.queencell.state.features.incident.Incidents;
import dev.queencell.state.http.Caller;
import dev.queencell.state.policy.Features;
import dev.queencell.state.usage.Tallies;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.sql.SQLException;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code /api/v1/account}, which the proxy forwards here: the plan, limits, usage and refusals of
 * an API key's cluster (a tenant's set of queues). The route also works for a cluster that is
 * suspended or rate-limited, which is when users need it.
 */
public record UseRoutes(TransactionRunner transactions, int warnPercent) {
  public void addTo(RoutesConfig routes) {
    routes.get(Caller.FRONT + "/api/v1/account", json(this::account));
  }

  private Object account(Context ctx) {
    var caller = Caller.of(ctx);
    var key = caller.key().orElseThrow(UseRoutes::unauthorized);
    return transactions.read(tx -> {
      var cluster = clusterOf(tx, key);
      var id = UUID.fromString(cluster.get("id").stringValue());
      if (!caller.hostCluster().orElse(id).equals(id)) {
        throw Refusal.forbidden("key/cluster mismatch");
      }
      ctx.header("Cache-Control", "no-store");
      return describe(tx, id, cluster);
    });
  }

  private static JsonNode clusterOf(Tx tx, String key) throws SQLException {
    try {
      var view = EdgeViews.key(tx, Sha256.hex(key));
      if (view.get("scopes").isEmpty()) {
        throw Grants.closed();
      }
      return view.get("cluster");
    } catch (HttpProblem e) {
      throw e.status() == 404 ? unauthorized() : e;
    }
  }

  /** Names each field, because the cluster's view also holds the cell's secret. */
  private ObjectNode describe(Tx tx, UUID id, JsonNode cluster) throws SQLException {
    var use = Use.of(tx, id);
    var month = YearMonth.now(ZoneOffset.UTC);
    var tallies = Tallies.ofMonth(tx, id, month, 0);
    var response =
        Json.object()
            .put("cluster", cluster.get("slug").stringValue())
            .put("plan", cluster.get("plan_code").stringValue())
            .put("status", cluster.get("status").stringValue())
            .put("status_reason", use.statusReason());
    response.putPOJO("dormant", use.dormant(tx));
    response.put(
        "deletion_at",
        use.closed()
            ? Closings.of(tx, use.tenantId()).map(Closings.Closing::deletionAt).orElse(null)
            : null);
    response.set("limits", cluster.get("limits")).set("blocks", cluster.get("blocks"));
    var features = response.putObject("features");
    Features.NAMES.forEach(
        name -> features.put(name, cluster.at("/features/" + name).asBoolean(false)));
    response
        .putObject("usage")
        .put("month", month.toString())
        .put("msgs", use.msgs())
        .put("retained_bytes", use.retainedBytes())
        .put("queues", use.queues())
        .put("partitions_per_queue", use.partitions())
        .set("stored_byte_hours", tallies.get("stored_byte_hours"));
    response.putPOJO("incidents", Incidents.of(tx, id).incidents());
    response.put("contact", SignUp.rules(tx).contact());
    response.set("holdings", use.holdings());
    response
        .putObject("refusals")
        .set("recent", Tallies.recentRefusals(tx, id))
        .set("month", tallies.get("refusals_by_limit"));
    return response.set("warnings", use.warnings(cluster.get("limits"), warnPercent));
  }

  private static HttpProblem unauthorized() {
    return Refusal.unauthorized("a valid API key is required");
  }
}
