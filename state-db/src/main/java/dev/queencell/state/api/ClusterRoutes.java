package dev.queencell.state.api;

import static dev.queencell.state.http.JsonResponses.json;
import static dev.queencell.state.http.JsonResponses.ok;
import static dev.queencell.state.http.JsonResponses.tree;

import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.broker.CellBroker;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Clusters.Cluster;
import dev.queencell.state.control.Ids;
import dev.queencell.state.control.KeyRotation;
import dev.queencell.state.control.Keys;
import dev.queencell.state.control.Members;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.SqsPairs;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.edge.EdgeViews;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import dev.queencell.state.purge.ClusterDeletion;
import dev.queencell.state.usage.MonthlyQuotas;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.sql.SQLException;
import java.util.Objects;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/**
 * The routes under {@code /api/cp} for clusters (tenants' sets of queues), with their keys,
 * members, limits, usage and queues, and for the proxies' live settings.
 */
public record ClusterRoutes(
    TransactionRunner transactions,
    ClusterSlugs slugs,
    MonthlyQuotas quotas,
    CellBroker broker,
    SqsPairs sqsPairs) {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterRoutes.class);

  /** The most keys or clusters in one request. */
  private static final int NAMES_PER_REQUEST_MAX = 256;

  /** A month: long enough for the slowest switch to a new key, yet still temporary. */
  private static final long OVERLAP_SECONDS_MAX = 31L * 86_400;

  private static final long OVERLAP_SECONDS_DEFAULT = 86_400;

  public void addTo(RoutesConfig routes) {
    routes.put("/api/cp/settings", json(this::changeSettings));
    routes.get("/api/cp/clusters", json(this::listClusters));
    routes.post("/api/cp/clusters", json(this::createCluster));
    routes.post("/api/cp/activity", json(this::activity));
    routes.get("/api/cp/clusters/{ref}", json(this::showCluster));
    routes.delete("/api/cp/clusters/{ref}", json(this::deleteCluster));
    routes.put("/api/cp/clusters/{ref}/status", json(this::setStatus));
    routes.put("/api/cp/clusters/{ref}/plan", json(this::setPlan));
    routes.put("/api/cp/clusters/{ref}/overrides", json(this::setOverrides));
    routes.get("/api/cp/clusters/{ref}/usage", json(this::usage));
    routes.get(
        "/api/cp/clusters/{ref}/queues", json(ctx -> broker.queues(named(transactions, ctx))));
    routes.get(
        "/api/cp/clusters/{ref}/targets", json(ctx -> broker.targets(named(transactions, ctx))));
    routes.post("/api/cp/clusters/{ref}/configure", json(this::configure));
    routes.get("/api/cp/clusters/{ref}/members", json(ctx -> members(transactions, id(ctx))));
    routes.put("/api/cp/clusters/{ref}/members", json(ctx -> grant(transactions, ctx, id(ctx))));
    routes.delete(
        "/api/cp/clusters/{ref}/members", json(ctx -> removeMember(transactions, ctx, id(ctx))));
    routes.get("/api/cp/clusters/{ref}/keys", json(ctx -> keys(transactions, id(ctx))));
    routes.post("/api/cp/keys/check", json(this::checkKeys));
    routes.post("/api/cp/keys", json(this::issueKey));
    routes.post("/api/cp/keys/{id}/rotate", json(this::rotateKey));
    routes.delete("/api/cp/keys/{id}", json(this::revokeKey));
  }

  private Object changeSettings(Context ctx) {
    var body = Field.body(ctx);
    if (!body.value().has("enforce")) {
      // Null is a valid value of its own, so a misspelt field name must not select it.
      throw Refusal.invalid("enforce is missing; it takes true, false or null");
    }
    var enforce = body.optional("enforce").flag();
    if (transactions.write(tx -> setEnforce(tx, enforce))) {
      var decided = Boolean.TRUE.equals(enforce) ? "enforced" : "shadowed";
      LOG.info("limits are now {}", enforce == null ? "up to each proxy" : decided);
    }
    return ok().put("enforce", enforce);
  }

  /**
   * Switches all proxies between enforcing limits and only counting what would be refused.
   *
   * @param enforce null defers to each proxy's own setting
   * @return whether the setting has changed
   */
  private static boolean setEnforce(Mutation tx, Boolean enforce) throws SQLException {
    var was = tx.one("edge/lock_settings", Boolean.class).orElse(null);
    if (Objects.equals(was, enforce)) {
      return false;
    }
    tx.change("edge/set_enforce", enforce);
    var meta = Json.object().put("from", was).put("to", enforce);
    tx.audit(AuditSubject.inCell("edge"), "enforce_set", meta);
    tx.settingsChanged();
    return true;
  }

  private Object listClusters(Context ctx) {
    var plan = Field.query(ctx, "plan").anyText();
    int rows =
        Field.query(ctx, "rows").count(TransactionRunner.ROWS_MAX, TransactionRunner.ROWS_MAX);
    var page =
        transactions.list(
            "clusters/page",
            Cluster.class,
            JsonResponses.after(ctx),
            plan,
            rows,
            JsonResponses.search(ctx),
            Field.query(ctx, "cell").slug());
    return JsonResponses.page("clusters", page, rows, Cluster::slug);
  }

  private Object createCluster(Context ctx) {
    var body = Field.body(ctx);
    var wanted =
        creation(body, body.required("tenant_slug").slug(), slugs.read(ctx, body.required("slug")));
    return JsonResponses.made(transactions.write(tx -> Clusters.create(tx, wanted)));
  }

  /** Reads the fields with which a cluster is created. */
  static Clusters.Creation creation(Field body, String tenantSlug, String slug) {
    // Callers use either of the two names.
    var cell = body.optional(body.value().hasNonNull("cell") ? "cell" : "cell_id").reference();
    return new Clusters.Creation(
        tenantSlug,
        body.optional("tenant_name").label(),
        slug,
        body.optional("plan").label(),
        cell);
  }

  /** The last activity of clusters, under their slugs as the request spells them. */
  private Object activity(Context ctx) {
    var requested = Field.body(ctx).required("clusters");
    var _ = requested.list(NAMES_PER_REQUEST_MAX, "slugs", Field::slug);
    var spelt = requested.value().valueStream().map(JsonNode::stringValue).toList();
    return JsonResponses.of("clusters", transactions.rows("usage/activity", spelt));
  }

  private Object showCluster(Context ctx) {
    var slug = Field.path(ctx, "ref", "cluster slug").slug();
    return transactions.read(tx -> Clusters.bySlug(tx, slug));
  }

  private Object deleteCluster(Context ctx) {
    var id = Field.path(ctx, "ref", "cluster id").uuid();
    return transactions.write(tx -> ClusterDeletion.begin(tx, id));
  }

  private Object setStatus(Context ctx) {
    var id = Field.path(ctx, "ref", "cluster id").uuid();
    var status = Field.body(ctx).required("status").choice(Clusters.STATUSES);
    var reason = Field.body(ctx).optional("reason").label();
    return tree(transactions.write(tx -> Clusters.setStatus(tx, id, status, reason)))
        .put("ok", true);
  }

  private Object setPlan(Context ctx) {
    var id = Field.path(ctx, "ref", "cluster id").uuid();
    var plan = Field.body(ctx).required("plan").label();
    var cluster = transactions.write(tx -> Clusters.setPlan(tx, id, plan));
    quotas.judge(id);
    return tree(cluster).put("ok", true);
  }

  private Object setOverrides(Context ctx) {
    var id = Field.path(ctx, "ref", "cluster id").uuid();
    var overrides = LimitOverrides.of(ctx);
    var cluster = transactions.write(tx -> Clusters.setOverrides(tx, id, overrides));
    quotas.judge(id);
    return transactions.read(tx -> withTerms(tx, cluster)).put("ok", true);
  }

  /**
   * A cluster with what the proxies apply to it: its limits, the block of a quota, and its size.
   */
  static ObjectNode withTerms(Tx tx, Cluster cluster) throws SQLException {
    var view = EdgeViews.clusterById(tx, cluster.id());
    return tree(cluster)
        .put("push_block", EdgeViews.pushBlock(view))
        .put("retained_bytes", Use.of(tx, cluster.id()).retainedBytes())
        .set("limits", view.get("limits"));
  }

  /** The usage of the last hours, minute by minute; with {@code month}, of a calendar month. */
  private Object usage(Context ctx) {
    var month = Field.query(ctx, "month").month();
    if (month != null) {
      // Also for a deleted cluster, whose usage is kept under its id.
      var ref = ctx.pathParam("ref");
      var id = Ids.isUuid(ref) ? UUID.fromString(ref) : id(ctx);
      return transactions
          .read(tx -> Reports.month(tx, id, month))
          .put("month", ctx.queryParam("month"));
    }
    return Reports.minutes(transactions, ctx, id(ctx), 1);
  }

  private Object configure(Context ctx) {
    var body = HttpServer.body(ctx, Field.BODY_BYTES_MAX);
    var cluster = named(transactions, ctx);
    var queue = Field.object(body).path("queue").asString("");
    if (queue.isEmpty()) {
      throw Refusal.invalid("queue is missing; it takes a queue's name");
    }
    return broker.configure(cluster, Field.cut(queue), body);
  }

  public static Object members(TransactionRunner transactions, UUID clusterId) {
    return JsonResponses.of(
        "members", transactions.rows("members/list", clusterId, TransactionRunner.ROWS_MAX));
  }

  public static Object grant(TransactionRunner transactions, Context ctx, UUID clusterId) {
    var body = Field.body(ctx);
    var email = body.required("email").email();
    var role = body.required("role").choice(Members.ROLES);
    return tree(transactions.write(tx -> Members.setRole(tx, clusterId, email, role)))
        .put("ok", true);
  }

  public static Object removeMember(TransactionRunner transactions, Context ctx, UUID clusterId) {
    var email = Field.body(ctx).required("email").email();
    return tree(transactions.write(tx -> Members.setRole(tx, clusterId, email, null)))
        .put("ok", true);
  }

  /** The keys that a cluster has or had, oldest first, without their hashes. */
  public static Object keys(TransactionRunner transactions, UUID clusterId) {
    var keys = transactions.rows("keys/of_cluster", clusterId, TransactionRunner.ROWS_MAX);
    for (var key : keys) {
      // Parsed, the grants of a thousand keys could take tens of megabytes.
      key.get("grants")
          .stringValueOpt()
          .ifPresent(json -> key.putRawValue("grants", new RawValue(json)));
    }
    return JsonResponses.of("keys", keys);
  }

  private Object checkKeys(Context ctx) {
    var hashes =
        Field.body(ctx)
            .required("key_hashes")
            .list(NAMES_PER_REQUEST_MAX, "hashes", Field::keyHash);
    return JsonResponses.of("results", transactions.rows("keys/check", hashes));
  }

  private Object issueKey(Context ctx) {
    var body = Field.bodyWithGrants(ctx);
    var clusterId = body.required("cluster_id").uuid();
    var wanted = body.key(body.required("name").label(), body.optional("key_hash").keyHash());
    return issued(ctx, transactions.write(tx -> Keys.issue(tx, clusterId, wanted)));
  }

  private Object rotateKey(Context ctx) {
    var id = Field.path(ctx, "id", "key id").uuid();
    var body = Field.body(ctx);
    var hash = body.optional("key_hash").keyHash();
    long overlap = overlapSeconds(body);
    var rotated = transactions.write(tx -> KeyRotation.rotate(tx, key(tx, id), hash, overlap));
    return issued(ctx, rotated.issued()).put("old_expires_at", rotated.oldExpiresAt());
  }

  private ObjectNode issued(Context ctx, Keys.Issued key) {
    ctx.status(key.existed() ? 200 : 201);
    var response = Json.object().put("id", key.id().toString()).put("existed", key.existed());
    return key.text() == null
        ? response
        : sqsPairs.withPair(response.put("api_key", key.text()), key);
  }

  private Object revokeKey(Context ctx) {
    var id = Field.path(ctx, "id", "key id").uuid();
    boolean already = transactions.write(tx -> Keys.revoke(tx, key(tx, id)));
    return ok().put("already_revoked", already);
  }

  public static long overlapSeconds(Field body) {
    var overlap = body.optional("overlap_seconds").or(OVERLAP_SECONDS_DEFAULT);
    return overlap.number(0, OVERLAP_SECONDS_MAX);
  }

  private static Keys.Key key(Tx tx, UUID id) throws SQLException {
    return Keys.lock(tx, id).orElseThrow(() -> Refusal.keyUnknown(id.toString()));
  }

  /** The cluster that a path names by its slug or its id. */
  public static Cluster named(TransactionRunner transactions, Context ctx) {
    var reference = Field.path(ctx, "ref", "cluster").reference();
    return transactions.read(tx -> Clusters.find(tx, reference));
  }

  private UUID id(Context ctx) {
    return named(transactions, ctx).id();
  }
}
