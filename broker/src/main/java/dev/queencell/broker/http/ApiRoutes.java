package dev.queencell.broker.http;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.json.JsonOut;
import dev.queencell.http.server.HttpServer;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.function.Function;

/**
 * Registers management routes. A handler returns its answer: a {@link Document}, a record, a list
 * of them, or finished JSON. A handler refuses by throwing an {@code HttpProblem}.
 *
 * @param server takes the routes that answer in another way
 */
public record ApiRoutes(RoutesConfig server, Engine engine, Tenancy tenancy, BodyBudget bodies) {
  public void get(String path, Function<ApiRequest, ?> handler) {
    server.get(path, ctx -> serve(ctx, handler));
  }

  public void post(String path, Function<ApiRequest, ?> handler) {
    server.post(path, ctx -> serve(ctx, handler));
  }

  public void delete(String path, Function<ApiRequest, ?> handler) {
    server.delete(path, ctx -> serve(ctx, handler));
  }

  private void serve(Context ctx, Function<ApiRequest, ?> handler) throws IOException {
    switch (handler.apply(new ApiRequest(ctx, this))) {
      case JsonOut json -> Answer.send(ctx, 200, json);
      case Document document -> HttpServer.json(ctx, document.status(), Document.bytes(document));
      case Object value -> HttpServer.json(ctx, 200, Document.bytes(value));
    }
  }
}
