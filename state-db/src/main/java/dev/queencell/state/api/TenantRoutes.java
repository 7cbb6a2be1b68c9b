package dev.queencell.state.api;

import static dev.queencell.state.http.JsonResponses.json;
import static dev.queencell.state.http.JsonResponses.ok;
import static dev.queencell.state.http.JsonResponses.tree;

import dev.queencell.platform.Json;
import dev.queencell.state.control.BootstrapBatch;
import dev.queencell.state.control.Closings;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.FirstOperator;
import dev.queencell.state.control.Members;
import dev.queencell.state.control.Passwords;
import dev.queencell.state.control.Provisioning;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.SqsPairs;
import dev.queencell.state.control.Tenants;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.control.Users;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import dev.queencell.state.purge.Deletion;
import dev.queencell.state.purge.Dormancy;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * The routes under {@code /api/cp} for a tenant's life cycle: creation, users, usage, audit trail
 * and deletion.
 */
public record TenantRoutes(
    TransactionRunner transactions, ClusterSlugs slugs, SqsPairs sqsPairs, int quotaWarnPercent) {
  private static final int AUDIT_ROWS_DEFAULT = 100;
  private static final int OUTBOX_ROWS_MAX = 100;

  public void addTo(RoutesConfig routes) {
    routes.post("/api/cp/bootstrap", json(this::bootstrap));
    routes.post("/api/cp/bootstrap/batch", json(this::bootstrapBatch));
    routes.post("/api/cp/provision", json(this::provision));
    routes.get("/api/cp/tenants", json(this::listTenants));
    routes.post("/api/cp/tenants", json(this::createTenant));
    routes.get("/api/cp/tenants/{slug}", json(this::showTenant));
    routes.put("/api/cp/tenants/{slug}/status", json(this::setStatus));
    routes.get("/api/cp/tenants/{slug}/usage", json(this::usage));
    routes.get("/api/cp/tenants/{slug}/users", json(this::listUsers));
    routes.get("/api/cp/tenants/{slug}/audit", json(this::audit));
    routes.get(
        "/api/cp/tenants/{slug}/purge",
        json(ctx -> transactions.read(tx -> Deletion.progress(tx, slug(ctx)))));
    routes.post(
        "/api/cp/tenants/{slug}/purge",
        json(ctx -> transactions.write(tx -> Deletion.purge(tx, slug(ctx)))));
    routes.delete("/api/cp/tenants/{slug}", json(this::deleteTenant));
    routes.post("/api/cp/users", json(this::createUser));
    routes.put("/api/cp/users/password", json(this::setPassword));
    routes.put("/api/cp/operators", json(this::setOperator));
    routes.get("/api/cp/outbox", json(this::outbox));
    routes.delete("/api/cp/outbox/{id}", json(this::consumeMessage));
  }

  private Object bootstrap(Context ctx) {
    var body = Field.body(ctx);
    var tenantSlug = body.required("tenant_slug").slug();
    var email = body.optional("admin_email").email();
    var password = body.optional("password").anyText();
    if (password != null && email == null) {
      throw body.optional("admin_email")
          .refusal("is missing; it is required when a password is given");
    }
    var cluster = creation(ctx, body, tenantSlug);
    var keyName = keyName(body);
    var hash = Users.hash(password);
    var made =
        transactions.write(tx -> {
          var done = Provisioning.bootstrap(tx, cluster, email, hash, keyName);
          boolean bySession = ctx.attribute(JsonResponses.OPERATOR) != null;
          if (bySession && done.user().isOperator() && done.user().passwordSet()) {
            throw Refusal.forbidden(
                "setting an operator's password needs the admin token, not a session");
          }
          return done;
        });
    return sqsPairs
        .withPair(JsonResponses.warnIfCommon(response(made), password, email), made.key())
        .put("api_key", made.key().text())
        .put("password_set", made.user().passwordSet())
        .put("can_login", made.user().canLogin());
  }

  private Object bootstrapBatch(Context ctx) {
    var body = Field.body(ctx);
    var batch =
        new BootstrapBatch(
            body.required("tenant_slugs")
                .list(BootstrapBatch.TENANTS_MAX, "slugs", slug -> slugs.read(ctx, slug)),
            body.optional("plan").label(),
            body.required("cell").reference(),
            keyName(body));
    return JsonResponses.of("tenants", transactions.write(batch::run));
  }

  private Object provision(Context ctx) {
    var body = Field.bodyWithGrants(ctx);
    var tenantSlug = body.required("tenant_slug").slug();
    var keyHash = body.optional("key_hash").keyHash();
    if (keyHash == null) {
      body.refuseGrants();
    }
    var key =
        keyHash == null
            ? null
            : body.key(keyName(body), keyHash).withId(body.optional("key_id").uuid());
    var role = body.optional("role").or("admin").choice(Members.ROLES);
    var user =
        new Users.Wanted(body.optional("user_id").uuid(), body.optional("email").email(), role);
    var cluster = creation(ctx, body, tenantSlug);
    var overrides = LimitOverrides.check(body.optional("overrides"));
    var made = transactions.write(tx -> Provisioning.provision(tx, cluster, user, key, overrides));
    return response(made).set("overrides", made.cluster().overrides());
  }

  private Clusters.Creation creation(Context ctx, Field body, String tenantSlug) {
    var slug = slugs.read(ctx, body.optional("cluster_slug").or(tenantSlug));
    return ClusterRoutes.creation(body, tenantSlug, slug);
  }

  private static String keyName(Field body) {
    return body.optional("key_name").or("default").label();
  }

  /** The response fields that bootstrap and provision have in common. */
  private static ObjectNode response(Provisioning.Provisioned made) {
    var cluster = made.cluster();
    return Json.object()
        .put("tenant_id", cluster.tenantId().toString())
        .put("cluster_id", cluster.id().toString())
        .put("broker_tenant_uuid", cluster.brokerTenantUuid().toString())
        .put("plan_code", cluster.planCode())
        .putPOJO("user_id", made.user().id())
        .putPOJO("key_id", made.key().id())
        .putPOJO("created", made.created());
  }

  private Object listTenants(Context ctx) {
    int rows =
        Field.query(ctx, "rows").count(TransactionRunner.ROWS_MAX, TransactionRunner.ROWS_MAX);
    long idleDays = Field.query(ctx, "idle_days").wholeOrZero();
    var search = JsonResponses.search(ctx);
    var page =
        transactions.rows(
            "tenants/page",
            JsonResponses.after(ctx),
            rows,
            search,
            idleDays,
            Reports.tenantsOfAddress(transactions, search));
    return JsonResponses.page("tenants", page, rows, row -> row.get("slug").stringValue());
  }

  private Object createTenant(Context ctx) {
    var body = Field.body(ctx);
    var slug = body.required("slug").slug();
    var name = body.optional("name").label();
    return JsonResponses.made(transactions.write(tx -> Tenants.create(tx, slug, name)));
  }

  private Object showTenant(Context ctx) {
    return transactions.read(tx -> {
      tx.change("directory/one_snapshot");
      var tenant = Tenants.bySlug(tx, slug(ctx));
      var id = tenant.tenantId();
      var reasons = tx.one("tenants/status_reasons", ObjectNode.class, id).orElseThrow();
      var response =
          tree(tenant)
              .set("status_reason", reasons.get("of_tenant"))
              .putPOJO("dormant", Dormancy.warning(tx, id).orElse(null))
              .putPOJO("closing", Closings.of(tx, id).orElse(null));
      var clusters = response.putArray("clusters");
      for (var cluster : tx.list("clusters/whole_of_tenant", Clusters.Cluster.class, id)) {
        var reason = reasons.get("of_clusters").get(cluster.slug());
        clusters.add(ClusterRoutes.withTerms(tx, cluster).set("status_reason", reason));
      }
      return response;
    });
  }

  private Object setStatus(Context ctx) {
    var slug = slug(ctx);
    var status = Field.body(ctx).required("status").choice(Tenants.STATUSES);
    var reason = Field.body(ctx).optional("reason").label();
    return tree(transactions.write(tx -> Tenants.setStatus(tx, slug, status, reason)))
        .put("ok", true);
  }

  /** A calendar month of every cluster: the numbers of an invoice. */
  private Object usage(Context ctx) {
    var tenant = transactions.read(tx -> Tenants.bySlug(tx, slug(ctx)));
    var month = Field.query(ctx, "month").or(YearMonth.now(ZoneOffset.UTC).toString()).month();
    var response = Json.object().put("tenant", tenant.slug()).put("month", month.toString());
    var list = response.putArray("clusters");
    var billed = new ArrayList<ObjectNode>();
    clusters(tenant).forEach(one -> billed.add(tree(one).retain("id", "slug", "plan_code")));
    billed.addAll(
        transactions.rows(
            "billing/deleted_of_tenant", tenant.tenantId(), month.atDay(1).toString()));
    for (var cluster : billed) {
      var id = UUID.fromString(cluster.get("id").stringValue());
      list.add(transactions.read(tx -> Reports.month(tx, id, month)).setAll(cluster));
    }
    return response;
  }

  private Object audit(Context ctx) {
    int rows = Field.query(ctx, "rows").count(AUDIT_ROWS_DEFAULT, TransactionRunner.ROWS_MAX);
    return JsonResponses.of(
        "operations", transactions.rows("ledger/operations_of_tenant", slug(ctx), rows));
  }

  private Object deleteTenant(Context ctx) {
    boolean force = "true".equals(Field.query(ctx, "force").choice(List.of("true", "false")));
    var gone = transactions.write(tx -> Deletion.delete(tx, slug(ctx), force));
    return JsonResponses.of("clusters", gone.orElse(List.of())).put("existed", gone.isPresent());
  }

  private Object listUsers(Context ctx) {
    var tenant = transactions.read(tx -> Tenants.bySlug(tx, slug(ctx)));
    return JsonResponses.of(
        "users",
        transactions.rows("members/of_tenant", tenant.tenantId(), TransactionRunner.ROWS_MAX));
  }

  private Object createUser(Context ctx) {
    var body = Field.body(ctx);
    var tenantSlug = body.required("tenant_slug").slug();
    var email = body.required("email").email();
    var password = body.optional("password").anyText();
    var hash = Users.hash(password);
    var id = transactions.write(tx -> Users.create(tx, tenantSlug, email, hash));
    return JsonResponses.warnIfCommon(JsonResponses.of("user_id", id), password, email);
  }

  private Object setPassword(Context ctx) {
    var body = Field.body(ctx);
    var email = body.required("email").email();
    var password = body.required("password").anyText();
    boolean bySession = ctx.attribute(JsonResponses.OPERATOR) != null;
    var tenant = body.optional("tenant_slug").slug();
    boolean changed = Passwords.set(transactions, email, tenant, password, bySession);
    return JsonResponses.warnIfCommon(ok().put("changed", changed), password, email);
  }

  private Object setOperator(Context ctx) {
    var body = Field.body(ctx);
    boolean enabled = body.required("enabled").flag();
    var email = body.required("email").email();
    boolean keepPasswords = body.optional("keep_passwords").or(false).flag();
    var removal =
        transactions.write(tx -> {
          var outcome = Members.setOperator(tx, email, enabled, keepPasswords);
          FirstOperator.disableIfRetired(tx, email);
          return outcome;
        });
    return enabled ? ok() : ok().setAll(JsonResponses.tree(removal));
  }

  /**
   * The oldest events that an external system should act on and has not acknowledged; with {@code
   * current}, the newest that are still true.
   */
  private Object outbox(Context ctx) {
    boolean current = "true".equals(Field.query(ctx, "current").choice(List.of("true", "false")));
    return JsonResponses.of(
        "messages",
        current
            ? transactions.rows("ledger/current_messages", quotaWarnPercent, OUTBOX_ROWS_MAX)
            : transactions.rows("ledger/open_messages", OUTBOX_ROWS_MAX));
  }

  private Object consumeMessage(Context ctx) {
    var id = Field.path(ctx, "id", "message id").uuid();
    boolean open = transactions.write(tx -> tx.change("ledger/consume_message", id)) > 0;
    return ok().put("already_consumed", !open);
  }

  private static String slug(Context ctx) {
    return Field.path(ctx, "slug", "tenant slug").slug();
  }

  private List<Clusters.Cluster> clusters(Tenants.Tenant tenant) {
    return transactions.list("clusters/whole_of_tenant", Clusters.Cluster.class, tenant.tenantId());
  }
}
