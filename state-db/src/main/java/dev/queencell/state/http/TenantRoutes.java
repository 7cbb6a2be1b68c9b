package dev.queencell.state.http;

import static dev.queencell.state.http.Answers.json;
import static dev.queencell.state.http.Answers.ok;
import static dev.queencell.state.http.Answers.tree;

import dev.queencell.http.Json;
import dev.queencell.state.control.Keys;
import dev.queencell.state.control.Ledger;
import dev.queencell.state.control.Members;
import dev.queencell.state.control.Outbox;
import dev.queencell.state.control.Provisioning;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.Tenants;
import dev.queencell.state.control.Users;
import dev.queencell.state.purge.Deletion;
import dev.queencell.state.usage.UsageReport;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.List;
import tools.jackson.databind.node.ObjectNode;

/** {@code /api/cp}: a tenant's life: its making, people, usage, audit trail and end. */
final class TenantRoutes {
  private static final int AUDIT_ROWS_DEFAULT = 100;
  private static final String KEY_NAME_DEFAULT = "default";

  private final Tenants tenants;
  private final Provisioning provisioning;
  private final Members members;
  private final UsageReport usage;
  private final Deletion deletion;
  private final Outbox outbox;

  TenantRoutes(Ledger ledger) {
    tenants = new Tenants(ledger);
    provisioning = new Provisioning(ledger);
    members = new Members(ledger);
    usage = new UsageReport(ledger);
    deletion = new Deletion(ledger);
    outbox = new Outbox(ledger);
  }

  void addTo(RoutesConfig routes) {
    routes.post("/api/cp/bootstrap", json(this::bootstrap));
    routes.post("/api/cp/provision", json(this::provision));
    routes.get("/api/cp/tenants", json(this::listTenants));
    routes.post("/api/cp/tenants", json(this::createTenant));
    routes.get("/api/cp/tenants/{slug}", json(this::showTenant));
    routes.put("/api/cp/tenants/{slug}/status", json(this::setStatus));
    routes.get("/api/cp/tenants/{slug}/usage", json(this::usage));
    routes.get("/api/cp/tenants/{slug}/audit", json(this::audit));
    routes.get("/api/cp/tenants/{slug}/purge", json(ctx -> deletion.progress(slug(ctx))));
    routes.post("/api/cp/tenants/{slug}/purge", json(ctx -> deletion.purge(slug(ctx))));
    routes.delete("/api/cp/tenants/{slug}", json(this::deleteTenant));
    routes.post("/api/cp/users", json(this::createUser));
    routes.put("/api/cp/operators", json(this::setOperator));
    routes.get("/api/cp/outbox", json(ctx -> Answers.of("messages", outbox.open())));
    routes.delete("/api/cp/outbox/{id}", json(this::consumeMessage));
  }

  private Object bootstrap(Context ctx) {
    var fields = Fields.of(ctx);
    var tenantSlug = fields.slug("tenant_slug");
    var email = fields.email("admin_email");
    var password = fields.secretText("password");
    if (password != null && email == null) {
      throw Refusal.invalid("admin_email is missing; a password needs somebody who has it");
    }
    var made =
        provisioning.bootstrap(
            fields.creation(tenantSlug, fields.slugOr("cluster_slug", tenantSlug)),
            email,
            password,
            fields.nameOr("key_name", KEY_NAME_DEFAULT));
    return answer(made)
        .put("api_key", made.apiKey())
        .put("password_set", made.passwordSet())
        .put("can_login", made.canLogin());
  }

  private Object provision(Context ctx) {
    var fields = Fields.of(ctx);
    var tenantSlug = fields.slug("tenant_slug");
    var keyHash = fields.keyHashOrNull("key_hash");
    var key =
        keyHash == null
            ? null
            : new Keys.Issue(fields.nameOr("key_name", KEY_NAME_DEFAULT), keyHash, fields.scopes());
    var role = fields.choice("role", Members.ROLES);
    var user =
        new Users.Wanted(
            fields.uuidOrNull("user_id"), fields.email("email"), role == null ? "admin" : role);
    var made =
        provisioning.provision(
            new Provisioning.Provision(
                fields.creation(tenantSlug, fields.slugOr("cluster_slug", tenantSlug)),
                user,
                key,
                fields.overrides("overrides")));
    return answer(made).set("overrides", made.cluster().overrides());
  }

  /** What both ways to set a tenant up answer. */
  private static ObjectNode answer(Provisioning.Provisioned made) {
    var cluster = made.cluster();
    return Json.object()
        .put("tenant_id", cluster.tenantId().toString())
        .put("cluster_id", cluster.id().toString())
        .put("broker_tenant_uuid", cluster.brokerTenantUuid().toString())
        .put("plan_code", cluster.planCode())
        .putPOJO("user_id", made.userId())
        .putPOJO("key_id", made.keyId())
        .putPOJO("created", made.created());
  }

  private Object listTenants(Context ctx) {
    var page = tenants.page(Answers.after(ctx));
    return Answers.page("tenants", page, Tenants.PAGE_ROWS_MAX, Tenants.Tenant::slug);
  }

  private Object createTenant(Context ctx) {
    var fields = Fields.of(ctx);
    var made = tenants.create(fields.slug("slug"), fields.nameOr("name", null));
    return tree(made.value()).put("created", made.created());
  }

  private Object showTenant(Context ctx) {
    var tenant = tenants.bySlug(slug(ctx));
    return tree(tenant).putPOJO("clusters", tenants.clusters(tenant));
  }

  private Object setStatus(Context ctx) {
    var slug = slug(ctx);
    var status = Fields.of(ctx).requiredChoice("status", Tenants.STATUSES);
    return tree(tenants.setStatus(slug, status)).put("ok", true);
  }

  /** A calendar month of every cluster: the numbers of an invoice. */
  private Object usage(Context ctx) {
    var tenant = tenants.bySlug(slug(ctx));
    var asked = ctx.queryParam("month");
    var month = asked == null ? YearMonth.now(ZoneOffset.UTC) : Fields.checkMonth(asked);
    var answer = Json.object().put("tenant", tenant.slug()).put("month", month.toString());
    var list = answer.putArray("clusters");
    for (var cluster : tenants.clusters(tenant)) {
      list.add(
          tree(usage.month(cluster.id(), month))
              .put("id", cluster.id().toString())
              .put("slug", cluster.slug())
              .put("plan_code", cluster.planCode()));
    }
    return answer;
  }

  private Object audit(Context ctx) {
    int rows = Answers.number(ctx, "rows", AUDIT_ROWS_DEFAULT, 1, Tenants.OPERATIONS_MAX);
    return Answers.of("operations", tenants.operations(slug(ctx), rows));
  }

  private Object deleteTenant(Context ctx) {
    boolean force = "true".equals(ctx.queryParam("force"));
    var gone = deletion.delete(slug(ctx), force);
    return Answers.of("clusters", gone.orElse(List.of())).put("existed", gone.isPresent());
  }

  private Object createUser(Context ctx) {
    var fields = Fields.of(ctx);
    var tenantSlug = fields.slug("tenant_slug");
    var email = fields.requiredEmail("email");
    return Answers.of(
        "user_id", members.createUser(tenantSlug, email, fields.secretText("password")));
  }

  private Object setOperator(Context ctx) {
    var fields = Fields.of(ctx);
    boolean enabled = Fields.required(fields.flagOr("enabled", null), "enabled", "true or false");
    members.setOperator(fields.requiredEmail("email"), enabled);
    return ok();
  }

  private Object consumeMessage(Context ctx) {
    boolean open = outbox.consume(Fields.checkUuid("message id", ctx.pathParam("id")));
    return ok().put("already_consumed", !open);
  }

  private static String slug(Context ctx) {
    return Fields.checkSlug("tenant slug", ctx.pathParam("slug"));
  }
}
