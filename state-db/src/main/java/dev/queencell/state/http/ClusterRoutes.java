package dev.queencell.state.http;

import static dev.queencell.state.http.Answers.json;
import static dev.queencell.state.http.Answers.ok;
import static dev.queencell.state.http.Answers.tree;

import dev.queencell.http.Json;
import dev.queencell.http.server.HttpServer;
import dev.queencell.state.broker.BrokerCalls;
import dev.queencell.state.broker.BrokerNamespace;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.EdgeSettings;
import dev.queencell.state.control.Ids;
import dev.queencell.state.control.KeyRotation;
import dev.queencell.state.control.Keys;
import dev.queencell.state.control.Ledger;
import dev.queencell.state.control.Members;
import dev.queencell.state.control.Plans;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.usage.MonthlyQuotas;
import dev.queencell.state.usage.UsageReport;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code /api/cp}: clusters with their keys, people, limits, usage and queues, and what they stand
 * on: cells, plans, settings of the edge.
 */
final class ClusterRoutes {
  private static final int KEYS_CHECKED_MAX = 256;
  private static final long QUEUE_BYTES_MAX = 1024 * 1024;

  private final CellRoutes cells;
  private final Plans plans;
  private final Clusters clusters;
  private final Keys keys;
  private final KeyRotation rotation;
  private final Members members;
  private final UsageReport usage;
  private final BrokerCalls broker;
  private final EdgeSettings settings;
  private final MonthlyQuotas quotas;

  ClusterRoutes(Ledger ledger, MonthlyQuotas quotas) {
    this.quotas = quotas;
    cells = new CellRoutes(ledger);
    plans = new Plans(ledger);
    clusters = new Clusters(ledger);
    keys = new Keys(ledger);
    rotation = new KeyRotation(ledger);
    members = new Members(ledger);
    usage = new UsageReport(ledger);
    broker = new BrokerCalls(ledger);
    settings = new EdgeSettings(ledger);
  }

  void addTo(RoutesConfig routes) {
    cells.addTo(routes);
    routes.get("/api/cp/plans", json(ctx -> Answers.of("plans", plans.list())));
    routes.put("/api/cp/settings", json(this::changeSettings));
    routes.get("/api/cp/clusters", json(this::listClusters));
    routes.post("/api/cp/clusters", json(this::createCluster));
    routes.post("/api/cp/activity", json(this::activity));
    routes.get("/api/cp/clusters/{ref}", json(this::showCluster));
    routes.put("/api/cp/clusters/{ref}/status", json(this::setStatus));
    routes.put("/api/cp/clusters/{ref}/plan", json(this::setPlan));
    routes.put("/api/cp/clusters/{ref}/overrides", json(this::setOverrides));
    routes.get("/api/cp/clusters/{ref}/usage", json(this::usage));
    routes.get("/api/cp/clusters/{ref}/queues", Answers.relayed(ctx -> broker.queues(id(ctx))));
    routes.post("/api/cp/clusters/{ref}/configure", Answers.relayed(this::configure));
    routes.get("/api/cp/clusters/{ref}/members", json(this::listMembers));
    routes.put("/api/cp/clusters/{ref}/members", json(this::grant));
    routes.delete("/api/cp/clusters/{ref}/members", json(this::removeMember));
    routes.get("/api/cp/clusters/{ref}/keys", json(ctx -> Answers.of("keys", keys.list(id(ctx)))));
    routes.post("/api/cp/keys/check", json(this::checkKeys));
    routes.post("/api/cp/keys", json(this::issueKey));
    routes.post("/api/cp/keys/{id}/rotate", json(this::rotateKey));
    routes.delete("/api/cp/keys/{id}", json(this::revokeKey));
  }

  private Object changeSettings(Context ctx) {
    var fields = Fields.of(ctx);
    if (!fields.has("enforce")) {
      // Null is a decision of its own: a misspelt name must not make it.
      throw Refusal.invalid("enforce is missing; it takes true, false or null");
    }
    var enforce = fields.flagOr("enforce", null);
    settings.setEnforce(enforce);
    return ok().put("enforce", enforce);
  }

  private Object listClusters(Context ctx) {
    var page = clusters.page(Answers.after(ctx), ctx.queryParam("plan"));
    return Answers.page("clusters", page, Clusters.PAGE_ROWS_MAX, Clusters.Cluster::slug);
  }

  private Object createCluster(Context ctx) {
    var fields = Fields.of(ctx);
    var made = clusters.create(fields.creation(fields.slug("tenant_slug"), fields.slug("slug")));
    return tree(made.value()).put("created", made.created());
  }

  private Object activity(Context ctx) {
    var slugs =
        Fields.of(ctx)
            .list(
                "clusters",
                UsageReport.CLUSTERS_MAX,
                "slugs",
                (name, slug) -> {
                  var _ = Fields.checkSlug(name, slug);
                  return slug;
                });
    return Answers.of("clusters", usage.activity(slugs));
  }

  private Object showCluster(Context ctx) {
    return clusters.bySlug(Fields.checkSlug("cluster slug", ctx.pathParam("ref")));
  }

  private Object setStatus(Context ctx) {
    var id = Fields.checkUuid("cluster id", ctx.pathParam("ref"));
    var status = Fields.of(ctx).requiredChoice("status", Clusters.STATUSES);
    return tree(clusters.setStatus(id, status)).put("ok", true);
  }

  private Object setPlan(Context ctx) {
    var id = Fields.checkUuid("cluster id", ctx.pathParam("ref"));
    var cluster = clusters.setPlan(id, Fields.of(ctx).name("plan"));
    quotas.judge(id);
    return tree(cluster).put("ok", true);
  }

  private Object setOverrides(Context ctx) {
    var id = Fields.checkUuid("cluster id", ctx.pathParam("ref"));
    var cluster = clusters.setOverrides(id, LimitOverrides.of(ctx));
    quotas.judge(id);
    return tree(cluster).put("ok", true);
  }

  /** Of the last hours, minute by minute; with {@code month}, a calendar month. */
  private Object usage(Context ctx) {
    var month = ctx.queryParam("month");
    if (month != null) {
      // Also of a cluster that is gone: usage is kept under its id.
      var ref = ctx.pathParam("ref");
      var id = Ids.isUuid(ref) ? UUID.fromString(ref) : id(ctx);
      return tree(usage.month(id, Fields.checkMonth(month))).put("month", month);
    }
    int hours = Answers.number(ctx, "hours", 1, 1, UsageReport.HOURS_MAX);
    return Answers.of("rows", usage.minutes(id(ctx), hours));
  }

  private BrokerNamespace.Answer configure(Context ctx) {
    var body = HttpServer.body(ctx, QUEUE_BYTES_MAX);
    return broker.configure(id(ctx), queue(body), body);
  }

  private static String queue(byte[] body) {
    var queue = Fields.object(body).path("queue").asString("");
    return Fields.cut(Fields.required(queue.isEmpty() ? null : queue, "queue", "a queue's name"));
  }

  private Object listMembers(Context ctx) {
    return Answers.of("members", members.list(id(ctx)));
  }

  private Object grant(Context ctx) {
    var id = id(ctx);
    var fields = Fields.of(ctx);
    var email = fields.requiredEmail("email");
    members.grant(id, email, fields.requiredChoice("role", Members.ROLES), null);
    return ok();
  }

  private Object removeMember(Context ctx) {
    members.remove(id(ctx), Fields.of(ctx).requiredEmail("email"), null);
    return ok();
  }

  private Object checkKeys(Context ctx) {
    var hashes =
        Fields.of(ctx).list("key_hashes", KEYS_CHECKED_MAX, "hashes", Fields::checkKeyHash);
    return Answers.of("results", keys.check(hashes));
  }

  private Object issueKey(Context ctx) {
    var fields = Fields.of(ctx);
    var clusterId = fields.uuid("cluster_id");
    var wanted =
        new Keys.Issue(fields.name("name"), fields.keyHashOrNull("key_hash"), fields.scopes());
    return issued(ctx, keys.issue(clusterId, wanted, null));
  }

  private Object rotateKey(Context ctx) {
    var id = Fields.checkUuid("key id", ctx.pathParam("id"));
    var fields = Fields.of(ctx);
    var rotated =
        rotation.rotate(
            id,
            fields.keyHashOrNull("key_hash"),
            fields.numberOr(
                "overlap_seconds",
                KeyRotation.OVERLAP_SECONDS_DEFAULT,
                0,
                KeyRotation.OVERLAP_SECONDS_MAX));
    return issued(ctx, rotated.issued()).put("old_expires_at", rotated.oldExpiresAt());
  }

  private static ObjectNode issued(Context ctx, Keys.Issued key) {
    ctx.status(key.existed() ? 200 : 201);
    var answer = Json.object().put("id", key.id().toString()).put("existed", key.existed());
    return key.text() == null ? answer : answer.put("api_key", key.text());
  }

  private Object revokeKey(Context ctx) {
    boolean already = keys.revoke(Fields.checkUuid("key id", ctx.pathParam("id")));
    return ok().put("already_revoked", already);
  }

  /** The id of the cluster that a path names by its slug or its id. */
  private UUID id(Context ctx) {
    return clusters.find(Fields.checkReference("cluster", ctx.pathParam("ref"))).id();
  }
}
