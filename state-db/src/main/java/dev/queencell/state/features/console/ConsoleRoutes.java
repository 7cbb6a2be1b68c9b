package dev.queencell.state.features.console;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.platform.token.Sha256;
import dev.queencell.state.api.ClusterRoutes;
import dev.queencell.state.api.Reports;
import dev.queencell.state.api.Use;
import dev.queencell.state.control.Accounts;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.KeyRotation;
import dev.queencell.state.control.Keys;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.SqsPairs;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.edge.EdgeViews;
import dev.queencell.state.http.Caller;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import dev.queencell.state.http.StateApi;
import dev.queencell.state.policy.Features;
import dev.queencell.state.session.Sessions;
import dev.queencell.state.usage.Tallies;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.sql.SQLException;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The routes under {@code /api/console}, which the proxy forwards here: what a cluster's members
 * view and change in the web console. A cluster is a tenant's set of queues. Their checks, in
 * order: the cluster, whether sessions are enabled, the caller's identity, suspension (some routes
 * are exempt), and that the caller is no API key. Proxies verify sessions under {@code
 * /api/edge/sessions}. {@link StateApi} checks the proxy's token first.
 */
public record ConsoleRoutes(
    TransactionRunner transactions, Sessions sessions, SqsPairs sqsPairs, int warnPercent) {
  /**
   * Audit rows count in no quota, so this limit stops a looping program from writing them without
   * end.
   */
  private static final int KEY_CALLS_PER_DAY_MAX = 1_000;

  /** Every proxy holds every live key in memory. */
  private static final int LIVE_KEYS_MAX = 1_000;

  private static final String PREFIX = Caller.FRONT + "/api/console";
  private static final int HOURS_DEFAULT = 24;

  /**
   * The cluster, user and role of an authorised console request, with a transaction runner that
   * names the user in audit rows.
   */
  public record Visit(
      UUID clusterId,
      ObjectNode cluster,
      Sessions.Person person,
      String role,
      TransactionRunner transactions) {
    void requireAdmin() {
      if (!role.equals("admin")) {
        throw Refusal.forbidden("this needs the role admin");
      }
    }
  }

  public void addTo(RoutesConfig routes) {
    routes.get(PREFIX + "/overview", json(this::overview));
    routes.get(PREFIX + "/usage", json(this::usage));
    routes.get(
        PREFIX + "/keys",
        adminsEvenIfSuspended((_, visit) -> ClusterRoutes.keys(transactions, visit.clusterId())));
    routes.post(PREFIX + "/keys", admins(this::issueKey));
    routes.delete(PREFIX + "/keys/{id}", adminsEvenIfSuspended(this::revokeKey));
    routes.post(PREFIX + "/keys/{id}/rotate", admins(this::rotateKey));
    routes.get(
        PREFIX + "/audit",
        admins((ctx, visit) -> Reports.audit(transactions, ctx, visit.clusterId())));
    routes.get(
        PREFIX + "/members",
        admins((_, visit) -> ClusterRoutes.members(transactions, visit.clusterId())));
    routes.post(
        PREFIX + "/members",
        admins((ctx, visit) -> ClusterRoutes.grant(visit.transactions(), ctx, visit.clusterId())));
    routes.delete(PREFIX + "/members", json(this::removeMember));
    routes.post("/api/edge/sessions/verify", json(this::verify));
    routes.post("/api/edge/sessions/calls", json(this::noteCall));
  }

  /** A route for the admins of the cluster. */
  private Handler admins(BiFunction<Context, Visit, Object> route) {
    return json(ctx -> route.apply(ctx, enter(ctx, true)));
  }

  /** A leaked key may be the reason for a suspension, and must be revoked before that ends. */
  private Handler adminsEvenIfSuspended(BiFunction<Context, Visit, Object> route) {
    return json(ctx -> {
      var visit = enterEvenIfSuspended(ctx);
      visit.requireAdmin();
      return route.apply(ctx, visit);
    });
  }

  /** Any member may leave, also a suspended cluster. */
  private Object removeMember(Context ctx) {
    var visit = enterEvenIfSuspended(ctx);
    var email = Field.body(ctx).required("email").email();
    var member =
        transactions.read(
            tx -> Accounts.inTenant(tx, Clusters.get(tx, visit.clusterId()).tenantId(), email));
    if (member.filter(account -> account.id().equals(visit.person().id())).isEmpty()) {
      requireNotSuspended(visit);
      visit.requireAdmin();
    }
    return ClusterRoutes.removeMember(visit.transactions(), ctx, visit.clusterId());
  }

  private Object overview(Context ctx) {
    var visit = enter(ctx, false);
    var cluster = visit.cluster();
    var limits = ((ObjectNode) cluster.get("limits")).deepCopy();
    var quota = limits.remove("monthly_msgs_quota");
    var month = YearMonth.now(ZoneOffset.UTC);
    boolean overQuota = cluster.at("/blocks/storage").booleanValue();
    var response = cluster.deepCopy().retain("slug", "status", "blocks");
    response.put("role", visit.role());
    response
        .putObject("plan")
        .put("code", cluster.get("plan_code").stringValue())
        .set("monthly_msgs_quota", quota);
    var use = transactions.read(tx -> Use.of(tx, visit.clusterId()));
    response.put("status_reason", use.statusReason());
    response.putPOJO("dormant", transactions.read(use::dormant));
    response.put("partitions_per_queue", use.partitions()).set("holdings", use.holdings());
    response.set("warnings", use.warnings(cluster.get("limits"), warnPercent));
    response.putObject("usage").put("month", month.toString()).put("msgs", use.msgs());
    response.put("push_block", EdgeViews.pushBlock(cluster));
    response
        .putObject("storage")
        .put("over_quota", overQuota)
        .put("retained_bytes", use.retainedBytes())
        .set("max_retained_bytes", limits.get("max_retained_bytes"));
    response.set("limits", limits);
    response.set(
        "recent_refusals", transactions.read(tx -> Tallies.recentRefusals(tx, visit.clusterId())));
    var features = response.putObject("features");
    for (var feature : Features.NAMES) {
      features.put(feature, cluster.at("/features/" + feature).asBoolean(false));
    }
    return response;
  }

  private Object usage(Context ctx) {
    var visit = enter(ctx, false);
    var month = Field.query(ctx, "month").month();
    if (month == null) {
      return Reports.minutes(transactions, ctx, visit.clusterId(), HOURS_DEFAULT);
    }
    var slugs = List.of(visit.cluster().get("slug").stringValue());
    var used = transactions.read(tx -> Reports.month(tx, visit.clusterId(), month));
    var retained = transactions.rows("usage/activity", slugs).getFirst().get("retained_bytes");
    return used.put("month", ctx.queryParam("month")).set("retained_bytes", retained);
  }

  private Object issueKey(Context ctx, Visit visit) {
    var body = Field.bodyWithGrants(ctx);
    var wanted = body.key(body.required("name").label(), null);
    return shown(
        ctx, visit.transactions().write(tx -> issueIfCapacity(tx, visit.clusterId(), wanted)));
  }

  /**
   * Counts the keys after issuing, which locks the cluster's row; a refusal rolls the new key back.
   */
  private static Keys.Issued issueIfCapacity(Mutation tx, UUID clusterId, Keys.Issue wanted)
      throws SQLException {
    var issued = Keys.issue(tx, clusterId, wanted);
    if (tx.number("keys/live_count", clusterId) > LIVE_KEYS_MAX) {
      throw Refusal.conflict(
          "a cluster can have at most %d API keys; revoke one".formatted(LIVE_KEYS_MAX));
    }
    return issued;
  }

  private Object revokeKey(Context ctx, Visit visit) {
    var id = Field.path(ctx, "id", "key id").uuid();
    boolean already = visit.transactions().write(tx -> Keys.revoke(tx, ownKey(tx, visit, id)));
    if (already) {
      throw Refusal.notFound("no such key");
    }
    return JsonResponses.ok();
  }

  private Object rotateKey(Context ctx, Visit visit) {
    var id = Field.path(ctx, "id", "key id").uuid();
    long overlap = ClusterRoutes.overlapSeconds(Field.body(ctx));
    var rotated =
        visit
            .transactions()
            .write(tx -> KeyRotation.rotate(tx, ownKey(tx, visit, id), null, overlap));
    return shown(ctx, rotated.issued()).put("old_expires_at", rotated.oldExpiresAt());
  }

  /** Another cluster's key is treated as unknown. */
  private static Keys.Key ownKey(Tx tx, Visit visit, UUID id) throws SQLException {
    return Keys.lock(tx, id)
        .filter(key -> key.clusterId().equals(visit.clusterId()))
        .orElseThrow(() -> Refusal.notFound("no such key"));
  }

  private ObjectNode shown(Context ctx, Keys.Issued key) {
    ctx.status(key.existed() ? 200 : 201).header("Cache-Control", "no-store");
    var response = Json.object().put("id", key.id().toString()).put("key", key.text());
    return sqsPairs.withPair(response, key);
  }

  /**
   * {@code /api/edge/sessions/verify}: the user and role of a session that calls a broker's route.
   */
  private Object verify(Context ctx) {
    var body = Field.body(ctx);
    var person = person(body);
    var acting =
        sessions.act(
            person,
            Optional.ofNullable(body.optional("cluster").uuid()),
            Optional.ofNullable(body.optional("act_cluster").anyText())
                .or(() -> anyCluster(body, person)),
            body.optional("shared").or(false).flag());
    return Json.object()
        .put("jti", person.claims().sessionId())
        .put("user_id", person.id().toString())
        .put("email", person.account().email())
        .put("role", acting.role())
        .put("operator", person.operator())
        .put("expires_at", person.claims().expiresAt().toString())
        .set("cluster", transactions.read(tx -> EdgeViews.clusterById(tx, acting.clusterId())));
  }

  /**
   * {@code /api/edge/sessions/calls}: audits a change that a session or a key is about to request
   * from a broker.
   */
  private Object noteCall(Context ctx) {
    var body = Field.body(ctx);
    var keyId = body.optional("key_id").uuid();
    var person = keyId == null ? person(body) : null;
    // A change of the whole cell names no cluster.
    var clusterId = body.optional("cluster").uuid();
    var call = body.required("call").require("a method and a path").anyText();
    var meta = Json.object().put("body", body.optional("body").anyText());
    transactions.change(tx -> {
      var target =
          clusterId == null
              ? AuditSubject.inCell(call)
              : AuditSubject.in(Clusters.get(tx, clusterId), call);
      if (person != null) {
        if (!person.operator()) {
          tx.requireAuditCapacity(target);
        }
        tx.auditUser(person.id(), target, "broker_called", meta);
      } else if (tx.number("ledger/calls_of_keys", clusterId) < KEY_CALLS_PER_DAY_MAX) {
        tx.auditKey(keyId, target, "broker_called", meta);
      } else {
        throw Refusal.tooMany(
            "a cluster's API keys can release a lease or dead-letter a message at most %d times in 24 hours"
                .formatted(KEY_CALLS_PER_DAY_MAX));
      }
    });
    return JsonResponses.ok();
  }

  /**
   * Any cluster of the user, for a page that is the same for all clusters, when the host names
   * none.
   */
  private Optional<String> anyCluster(Field body, Sessions.Person person) {
    if (body.optional("cluster").uuid() != null || body.optional("shared").or(false).flag()) {
      return Optional.empty();
    }
    return sessions.clusters(person, Optional.empty(), 1).stream()
        .findFirst()
        .map(cluster -> cluster.get("id").stringValue());
  }

  private Sessions.Person person(Field body) {
    var token = Optional.ofNullable(body.optional("token").anyText());
    var account = Optional.ofNullable(body.optional("account").anyText());
    return sessions.person(token, account, "the session is unknown, ended or expired");
  }

  public Visit enter(Context ctx, boolean adminOnly) {
    var visit = enterEvenIfSuspended(ctx);
    requireNotSuspended(visit);
    if (adminOnly) {
      visit.requireAdmin();
    }
    return visit;
  }

  private void requireNotSuspended(Visit visit) {
    if (visit.cluster().get("status").stringValue().equals("suspended")) {
      throw suspended(visit.clusterId());
    }
  }

  Visit enterEvenIfSuspended(Context ctx) {
    var caller = Caller.of(ctx);
    if (caller.hostCluster().isEmpty() && !caller.sharedHost()) {
      throw new HttpProblem(421, "no cluster is served under this name", "cluster_unknown");
    }
    if (sessions.tokens().isEmpty()) {
      throw new HttpProblem(503, "sign-in is not configured for this cell", "not_configured");
    }
    if (caller.key().isPresent()) {
      throw refuseKey(caller, caller.key().get());
    }
    var person =
        sessions.person(caller.token(), caller.account(), "this request needs a signed-in session");
    var act = caller.sharedHost() ? caller.actCluster() : Optional.<String>empty();
    var acting = sessions.act(person, caller.hostCluster(), act, caller.sharedHost());
    var cluster = transactions.read(tx -> EdgeViews.clusterById(tx, acting.clusterId()));
    return new Visit(
        acting.clusterId(), cluster, person, acting.role(), transactions.atConsole(person.id()));
  }

  /** Reports an invalid key as such, before reporting that API keys are not accepted here. */
  private HttpProblem refuseKey(Caller caller, String key) {
    JsonNode view;
    try {
      view = transactions.read(tx -> EdgeViews.key(tx, Sha256.hex(key)));
    } catch (HttpProblem e) {
      return e.status() == 404 ? Refusal.unauthorized("unknown API key") : e;
    }
    var keyCluster = UUID.fromString(view.get("cluster_id").stringValue());
    if (!caller.sharedHost() && !caller.hostCluster().equals(Optional.of(keyCluster))) {
      return Refusal.forbidden("key/cluster mismatch");
    }
    if (view.at("/cluster/status").stringValue().equals("suspended")) {
      return suspended(keyCluster);
    }
    return Refusal.forbidden("api keys cannot access the console (human session required)");
  }

  private HttpProblem suspended(UUID clusterId) {
    var reason = transactions.read(tx -> Use.of(tx, clusterId)).statusReason();
    return new HttpProblem(
        403,
        "the cluster is suspended" + (reason == null ? "" : ": " + reason),
        "cluster_suspended");
  }
}
