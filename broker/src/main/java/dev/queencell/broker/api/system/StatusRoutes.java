package dev.queencell.broker.api.system;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.json.JsonGrammar;
import dev.queencell.api.warmup.WarmUp;
import dev.queencell.broker.api.http.ApiConfig;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.Responses;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.Limits;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.BuildIdentity;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/** The operator's HTTP routes for health checks, status and metrics. They need no tenant. */
public record StatusRoutes(
    Engine engine, ApiConfig config, BuildIdentity build, MetricsPages metrics, WarmUp warmUp) {
  private static final String ENGINE = "segments-rust";

  public void register(RoutesConfig routes) {
    routes.get("/health", this::health);
    routes.get(
        "/live",
        ctx -> Responses.send(ctx, 200, warmUp.addTo(Json.object().put("status", "live"))));
    routes.get("/ready", this::ready);
    routes.get("/status", this::status);
    routes.get("/metrics", this::json);
    routes.get("/metrics/prometheus", this::prometheus);
  }

  /** A broker is healthy as the owner or as a standby, but not while it loads. */
  private void health(Context ctx) throws IOException {
    var tenant = ctx.header(InternalHeader.TENANT.field);
    boolean connected = databaseResponds(tenant == null ? null : Tenancy.tenantIn(tenant));
    var role = engine.role();
    boolean ready = connected && role != Engine.Role.LOADING;
    var response =
        Json.object()
            .put("status", ready ? "healthy" : "unhealthy")
            .put("database", connected ? "connected" : "disconnected")
            .put("engine", ENGINE)
            .put("version", build.version())
            .put("role", role.word());
    // The proxy passes this route on to tenants, who must not learn internal addresses.
    if (tenant == null) {
      response.put("findsRepeatedPushes", true);
      engine.primary().addTo(response);
      response.set("clock", new ClockStatus(engine).json());
      int marks = engine.disk().marksPassed();
      if (marks > 0) {
        response.put("disk", marks == 1 ? "nearly full" : "full");
      }
    }
    Responses.send(ctx, ready ? 200 : 503, response);
  }

  /** The probe opens a database session, so a tenant's probe takes a permit, as its lists do. */
  private boolean databaseResponds(UUID tenant) {
    if (tenant == null) {
      return engine.databaseResponds();
    }
    var permit = engine.shares().listings.take(tenant, ApiRoutes.LISTING_WAIT_MS_MAX);
    try {
      return engine.databaseResponds();
    } finally {
      permit.end();
    }
  }

  /** Only the owner is ready; a broker that can't commit stops being the owner within seconds. */
  private void ready(Context ctx) throws IOException {
    var role = engine.role();
    boolean ready = role == Engine.Role.OWNER;
    var response =
        Json.object().put("status", ready ? "ready" : "unready").put("role", role.word());
    Responses.send(ctx, ready ? 200 : 503, response);
  }

  private void status(Context ctx) throws IOException {
    var response =
        Json.object()
            .put("status", "ok")
            .put("engine", ENGINE)
            .put("version", build.version())
            .put("role", engine.role().word())
            .put("ownerUrl", engine.ownerUrl());
    response.set("limits", limits());
    Responses.send(ctx, 200, response);
  }

  private void json(Context ctx) throws IOException {
    Responses.send(ctx, 200, metrics.json(!"false".equals(Query.of(ctx).text("build"))));
  }

  private void prometheus(Context ctx) throws IOException {
    var page = metrics.prometheus("all".equals(Query.of(ctx).text("tenants")));
    var response = ctx.res();
    response.setContentType("text/plain; version=0.0.4; charset=utf-8");
    response.setHeader("Cache-Control", "no-cache");
    response.setContentLength(page.length);
    response.getOutputStream().write(page);
  }

  private ObjectNode limits() {
    return Json.object()
        .put("messageBytesMax", Limits.MESSAGE_BYTES_MAX)
        .put("bodyBytesMax", config.bodyBytesMax())
        .put("bodyBudgetBytes", config.bodyBudgetBytes())
        .put("nameBytesMax", Limits.NAME_BYTES_MAX)
        .put("transactionIdBytesMax", Limits.TRANSACTION_ID_BYTES_MAX)
        .put("batchMax", Limits.BATCH_MAX)
        .put("pushItemsMax", Limits.PUSH_ITEMS_MAX)
        .put("acknowledgmentsMax", Limits.ACK_ITEMS_MAX)
        .put("nestingMax", JsonGrammar.NESTING_MAX)
        .put("parkedConsumersMax", Limits.PARKED_CONSUMERS_MAX)
        .put("openMessagesMax", Limits.OPEN_MESSAGES_MAX)
        .put("awaitedQueuesMax", Limits.AWAITED_QUEUES_MAX)
        .put("leaseSecondsMax", Limits.LEASE_SECONDS_MAX)
        .put("delaySecondsMax", Limits.DELAY_SECONDS_MAX)
        .put("waitMsMax", Limits.WAIT_MS_MAX)
        .put("laggingPlacesMax", Limits.LAGGING_PLACES_MAX);
  }
}
