package dev.queencell.state.http;

import dev.queencell.api.targets.TargetHeaders;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.BuildIdentity;
import dev.queencell.state.control.MailHealth;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.session.Sessions;
import dev.queencell.state.store.Database;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.NotFoundResponse;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Starts the tenant-state service's HTTP server, with all routes on one port. */
public final class StateApi {
  /**
   * The listen address, the tokens that authenticate callers, and the domain of the session cookie.
   *
   * @param cookieDomain empty for a host-only cookie
   */
  public record Access(
      String host, int port, String adminToken, String edgeToken, Optional<String> cookieDomain) {
    @Override
    public String toString() {
      return "Access[" + host + ":" + port + "]";
    }
  }

  /** Below the ten seconds that a service has for stopping. */
  private static final long STOP_TIMEOUT_MS = 5_000;

  private StateApi() {}

  /**
   * Starts listening.
   *
   * @throws IllegalStateException when the address can't be bound
   */
  public static HttpServer start(
      Access access, Database database, Sessions sessions, List<Consumer<RoutesConfig>> all) {
    var identity = BuildIdentity.read();
    var adminToken = new TokenGuard("x-queen-cp-token", access.adminToken());
    var edgeToken = new TokenGuard("x-queen-edge-token", access.edgeToken());
    return HttpServer.start(
        access.host(),
        access.port(),
        STOP_TIMEOUT_MS,
        routes -> {
          routes.before(ctx -> TargetHeaders.refuseCall(ctx.header(TargetHeaders.ATTEMPT)));
          routes.get("/healthz", ctx -> health(ctx, database, identity));
          routes.get("/live", JsonResponses.json(ctx -> Json.object().put("status", "live")));
          routes.get("/ready", JsonResponses.json(ctx -> ready(database)));
          routes.exception(NotFoundResponse.class, (_, ctx) -> HttpServer.write(noRoute(ctx), ctx));
          routes.before("/api/cp/*", new ControlGuard(adminToken, edgeToken, sessions));
          routes.before("/api/edge/*", edgeToken);
          routes.beforeMatched(JsonResponses.withEdgeErrorCodes(new DestructiveCalls()));
          all.forEach(some -> some.accept(routes));
        });
  }

  /** The service is ready when it can read: the proxy needs its keys also while nothing commits. */
  private static Object ready(Database database) {
    database.ping();
    return Json.object().put("status", "ready");
  }

  private static void health(Context ctx, Database database, BuildIdentity identity)
      throws IOException {
    int status = 200;
    var response =
        Json.object()
            .put("status", "ok")
            .put("version", identity.version())
            .put("commit", identity.commit());
    try {
      response.set("mail", database.transaction(MailHealth::read).counts());
      database.requireWritable();
    } catch (HttpProblem problem) {
      status = problem.status();
      response = Json.readObject(problem.body());
    }
    database.primary().addTo(response);
    HttpServer.json(ctx, status, Json.mapper().writeValueAsBytes(response));
  }

  private static HttpProblem noRoute(Context ctx) {
    // Hides the internal path prefix from a client that came through the proxy.
    if (Caller.isAtFront(ctx)) {
      return Refusal.notFound("no such page");
    }
    var text = "no route %s %s".formatted(ctx.method(), Field.cut(ctx.path()));
    return new HttpProblem(404, text, "no_such_route");
  }
}
