package dev.queencell.broker.message;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.http.AccessGate;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.ApiRequest;
import dev.queencell.broker.http.ApiRoutes;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.OwnerForward;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.json.BodyScan;
import dev.queencell.broker.message.Messages.Call;
import dev.queencell.broker.spool.OwnerClient;
import dev.queencell.http.TraceContext;
import dev.queencell.platform.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;

/** The routes of pushes, acknowledgements and lease extensions, for requests with a thread. */
public record MessageRoutes(Engine engine, Messages messages, Tenancy tenancy, BodyBudget bodies) {
  private static final int EXTEND_SECONDS_DEFAULT = 60;

  public void register(RoutesConfig routes) {
    routes.post("/api/v1/push", this::push);
    routes.post("/api/v1/ack", ctx -> ack(ctx, false));
    routes.post("/api/v1/ack/batch", ctx -> ack(ctx, true));
    new ApiRoutes(routes, engine, tenancy, bodies)
        .post("/api/v1/lease/{leaseId}/extend", this::extend);
    routes.post(OwnerClient.PATH, this::takeSpooled);
  }

  private void push(Context ctx) throws IOException {
    var lines = engine.shares().pushHolds.unread;
    try (var place = lines.enter(tenancy.of(ctx), ctx.req().getContentLengthLong())) {
      if (place != null) {
        place.turn().join();
      }
      var held = answerUnlessHeld(ctx);
      if (held != null) {
        held.await().send(ctx);
      }
    }
  }

  /** Stores a push, and lets go of its body. Returns null when the push has been answered. */
  private Call<?> answerUnlessHeld(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    try (var body = bodies.read(ctx)) {
      boolean again = Query.of(ctx).flag("again");
      var trace = TraceContext.ofRequest(ApiRequest.headersOf(ctx));
      var call =
          messages.push(
              tenant,
              body.bytes(),
              AccessGate.subject(ctx),
              trace,
              ctx.header(OwnerForward.LEASE_HEADER),
              again);
      var held = call.awaitHeld();
      if (held == null) {
        call.await().send(ctx);
      } else {
        BodyBudget.forget(ctx);
      }
      return held;
    }
  }

  private void ack(Context ctx, boolean batch) throws IOException {
    var tenant = tenancy.of(ctx);
    try (var body = bodies.read(ctx)) {
      messages.ack(tenant, body.bytes(), batch).await().send(ctx);
    }
  }

  private Document extend(ApiRequest request) {
    var tenant = request.tenant();
    var leaseId = request.path("leaseId");
    int seconds = request.body(MessageRoutes::extendSeconds);
    var outcome = engine.extend(tenant, leaseId, seconds);
    return Document.of("leaseId", leaseId)
        .put("success", outcome.renewed() > 0)
        .put("renewed", outcome.renewed())
        .put("newExpiresAt", outcome.expiresAt())
        .put("expiresAt", outcome.expiresAt())
        .put("lease_expires_at", outcome.expiresAt());
  }

  /** The seconds of a lease extension. An unreadable body is not refused: it means the default. */
  private static int extendSeconds(byte[] body) {
    var seconds = Json.readObjectOrEmpty(body).path("seconds");
    return seconds.isIntegralNumber()
        ? (int) Math.clamp(seconds.asDouble(), 1, Limits.LEASE_SECONDS_MAX)
        : EXTEND_SECONDS_DEFAULT;
  }

  /** Takes the pushes from a standby's spool into the engine, never into this spool. */
  private void takeSpooled(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    try (var body = bodies.read(ctx)) {
      var items = OwnerClient.read(body.bytes(), tenant);
      Answer.send(ctx, 201, PushAnswer.writeForBroker(items, engine.push(tenant, items)));
    } catch (IllegalArgumentException e) {
      throw BodyScan.bad(e.getMessage());
    }
  }
}
