package dev.queencell.broker.api.http;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.HttpProblem.Done;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns failures into HTTP error responses: 404 for unknown paths, and 503 or 507 while the queue
 * engine can't serve a request. A standby broker forwards the request to the active one instead,
 * see {@link OwnerForward}.
 */
public record Refusals(Engine engine, OwnerForward forward, HttpCounters counters) {
  private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);
  private static final int CAPACITY_RETRY_SECONDS = 5;
  private static final int LOAD_RETRY_SECONDS = 10;

  /** The 404 for a queue, a message or the like. */
  public static HttpProblem notFound(String thing) {
    return new HttpProblem(404, thing + " not found", null);
  }

  public void register(RoutesConfig routes) {
    routes.exception(EngineUnavailableException.class, this::unavailable);
    routes.exception(HttpResponseException.class, Refusals::unmatched);
  }

  private void unavailable(EngineUnavailableException e, Context ctx) {
    if (engine.role() != Engine.Role.STANDBY || OwnerForward.isForwarded(ctx)) {
      HttpServer.write(problem(e), ctx);
      return;
    }
    try {
      forward.respond(ctx);
    } catch (HttpProblem problem) {
      HttpServer.write(problem, ctx);
    } catch (IOException failure) {
      // The body is shorter than its Content-Length, so the server closes the connection.
      LOG.debug(
          "the client or the active broker disconnected during a response: {}", failure.toString());
    }
  }

  /** Responds to a failed request with its error, or with 500 for an unexpected failure. */
  void send(AsyncExchange exchange, RuntimeException failure) {
    switch (failure) {
      case HttpProblem problem -> exchange.send(problem);
      case EngineUnavailableException e -> exchange.send(problem(e));
      default -> {
        LOG.error("{} {} failed", exchange.method(), exchange.path(), failure);
        exchange.send(new HttpProblem(500, "internal error", "internal"));
      }
    }
  }

  private HttpProblem problem(EngineUnavailableException e) {
    if (e.isForDisk()) {
      engine.disk().refusals.increment();
      return new HttpProblem(507, e.getMessage(), "disk_full", CAPACITY_RETRY_SECONDS);
    }
    if (e.isForMemory()) {
      return new HttpProblem(
          507, e.getMessage(), PushOutcome.MEMORY_FULL.code(), CAPACITY_RETRY_SECONDS);
    }
    counters.unavailable.increment();
    if (e.isForLoad()) {
      // Without the outage header, so that a proxy does not consider the broker unavailable.
      return new HttpProblem(503, e.getMessage(), "not_loaded", LOAD_RETRY_SECONDS);
    }
    if (e.isForMove()) {
      return HttpProblem.unavailable(e.getMessage(), e.hasMoved() ? "moved" : "moving", Done.NO);
    }
    var code =
        switch (engine.role()) {
          case STANDBY -> "standby";
          case LOADING -> "loading";
          case OWNER -> "database_unavailable";
        };
    return HttpProblem.unavailable(e.getMessage(), code, e.inDoubt() ? Done.UNKNOWN : Done.NO);
  }

  private static void unmatched(HttpResponseException e, Context ctx) {
    if (e.getStatus() != 404) {
      HttpServer.write(new HttpProblem(e.getStatus(), e.getMessage(), null), ctx);
      return;
    }
    var path = ctx.path();
    var method = ctx.req().getMethod();
    boolean page = method.equals("GET") || method.equals("HEAD");
    boolean api = path.startsWith("/api/") || path.startsWith("/auth/");
    HttpServer.write(new HttpProblem(404, "Not Found", api || !page ? "no_such_route" : null), ctx);
  }
}
