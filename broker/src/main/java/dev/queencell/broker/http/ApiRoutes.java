package dev.queencell.broker.http;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.json.JsonOut;
import dev.queencell.http.server.HttpServer;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Registers the routes that run on a thread and answer with JSON. A handler returns its answer: a
 * {@link Document}, a record, a list of them, or finished JSON. A handler refuses by throwing an
 * {@code HttpProblem}.
 *
 * @param server takes the routes that answer in another way
 * @param wrapper runs around each handler
 */
public record ApiRoutes(
    RoutesConfig server,
    Engine engine,
    Tenancy tenancy,
    BodyBudget bodies,
    UnaryOperator<Handler> wrapper) {
  public ApiRoutes(RoutesConfig server, Engine engine, Tenancy tenancy, BodyBudget bodies) {
    this(server, engine, tenancy, bodies, UnaryOperator.identity());
  }

  /** The same for a family of routes with its own refusals; earlier wrappers stay outside. */
  public ApiRoutes wrapped(UnaryOperator<Handler> inner) {
    return new ApiRoutes(
        server, engine, tenancy, bodies, handler -> wrapper.apply(inner.apply(handler)));
  }

  /** The same with a check before each handler. */
  public ApiRoutes guarded(Handler check) {
    return wrapped(
        handler ->
            ctx -> {
              check.handle(ctx);
              handler.handle(ctx);
            });
  }

  public void get(String path, Function<ApiRequest, ?> handler) {
    server.get(path, wrapper.apply(ctx -> serve(ctx, handler)));
  }

  public void post(String path, Function<ApiRequest, ?> handler) {
    server.post(path, wrapper.apply(ctx -> serve(ctx, handler)));
  }

  public void put(String path, Function<ApiRequest, ?> handler) {
    server.put(path, wrapper.apply(ctx -> serve(ctx, handler)));
  }

  public void delete(String path, Function<ApiRequest, ?> handler) {
    server.delete(path, wrapper.apply(ctx -> serve(ctx, handler)));
  }

  private void serve(Context ctx, Function<ApiRequest, ?> handler) throws Exception {
    var request = new ApiRequest(ctx, this);
    try {
      request.refuseUnknownInputs();
      switch (handler.apply(request)) {
        case JsonOut json -> Answer.send(ctx, 200, json);
        case Document document -> HttpServer.json(ctx, document.status(), Document.bytes(document));
        case Object value -> HttpServer.json(ctx, 200, Document.bytes(value));
      }
    } finally {
      request.release();
    }
  }
}
