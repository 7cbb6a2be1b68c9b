package dev.queencell.broker.message;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.http.AccessGate;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.json.BodyScan;
import dev.queencell.broker.spool.OwnerClient;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;

/** The routes of pushes, acknowledgements and lease extensions, for requests with a thread. */
public final class MessageRoutes {
  private static final int EXTEND_SECONDS_DEFAULT = 60;

  private static final int EXTEND_BODY_BYTES_MAX = 64 * 1024;

  private final Engine engine;
  private final Messages messages;
  private final Tenancy tenancy;
  private final BodyBudget bodies;

  public MessageRoutes(Engine engine, Messages messages, Tenancy tenancy, BodyBudget bodies) {
    this.engine = engine;
    this.messages = messages;
    this.tenancy = tenancy;
    this.bodies = bodies;
  }

  public void register(RoutesConfig routes) {
    routes.post("/api/v1/push", this::push);
    routes.post("/api/v1/ack", ctx -> ack(ctx, false));
    routes.post("/api/v1/ack/batch", ctx -> ack(ctx, true));
    routes.post("/api/v1/lease/{leaseId}/extend", this::extend);
    routes.post(OwnerClient.PATH, this::takeSpooled);
  }

  private void push(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    try (var body = bodies.read(ctx)) {
      boolean again = Query.of(ctx).flag("again");
      messages.push(tenant, body.bytes(), AccessGate.subject(ctx), again).await().send(ctx);
    }
  }

  private void ack(Context ctx, boolean batch) throws IOException {
    var tenant = tenancy.of(ctx);
    try (var body = bodies.read(ctx)) {
      messages.ack(tenant, body.bytes(), batch).await().send(ctx);
    }
  }

  private void extend(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    var leaseId = ctx.pathParam("leaseId");
    int seconds;
    try (var body = bodies.read(ctx, EXTEND_BODY_BYTES_MAX)) {
      seconds = Math.clamp(extendSeconds(body.bytes()), 1, Limits.LEASE_SECONDS_MAX);
    }
    var outcome = engine.extend(tenant, leaseId, seconds);
    var expiresAt = outcome.expiresAt() == null ? null : Times.text(outcome.expiresAt());
    Answer.send(
        ctx,
        200,
        Json.object()
            .put("leaseId", leaseId)
            .put("success", outcome.renewed() > 0)
            .put("renewed", outcome.renewed())
            .put("newExpiresAt", expiresAt)
            .put("expiresAt", expiresAt)
            .put("lease_expires_at", expiresAt));
  }

  /** The contract never refuses a body here: what can't be read means the default. */
  private static int extendSeconds(byte[] body) {
    try {
      var seconds = Json.readObject(body).get("seconds");
      return seconds != null && seconds.isIntegralNumber()
          ? (int) Math.clamp(seconds.asDouble(), 0, Limits.LEASE_SECONDS_MAX)
          : EXTEND_SECONDS_DEFAULT;
    } catch (HttpProblem e) {
      return EXTEND_SECONDS_DEFAULT;
    }
  }

  /** What a standby has spooled before it was one. Into the engine, never into this spool. */
  private void takeSpooled(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    try (var body = bodies.read(ctx)) {
      var items = OwnerClient.read(body.bytes(), tenant);
      Answer.send(ctx, 201, PushAnswer.write(items, engine.push(tenant, items)));
    } catch (IllegalArgumentException e) {
      throw BodyScan.bad(e.getMessage());
    }
  }
}
