package dev.queencell.broker.http;

import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteTable;
import dev.queencell.http.server.HttpServer;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.NotFoundResponse;
import java.util.List;

/**
 * Ties the broker's router to the {@link RouteTable}: no handler is registered without a row, and
 * no request reaches a handler without one. So the row by which a request was let in and bounded is
 * never missing, however the router reads a path.
 */
public final class Routing {
  private static final String ROUTE = "queencell.route";

  private Routing() {}

  /** The row of a request; null when there is none. */
  public static Route of(Context ctx) {
    Route route = ctx.attribute(ROUTE);
    if (route == null) {
      route = RouteTable.find(ctx.req().getMethod(), ctx.req().getRequestURI());
      ctx.attribute(ROUTE, route);
    }
    return route;
  }

  /** Gives a request the row that follows from its action, where its path does not tell. */
  public static void assign(Context ctx, Route route) {
    ctx.attribute(ROUTE, route);
  }

  /** Answers 404 to every request without a row, but for a browser's preflight. */
  public static void refuseUnlisted(RoutesConfig routes) {
    routes.before(
        ctx -> {
          if (of(ctx) == null && !ctx.req().getMethod().equals("OPTIONS")) {
            throw new NotFoundResponse();
          }
        });
  }

  /**
   * Checks what was registered.
   *
   * @throws IllegalArgumentException when a route has no row
   */
  public static void requireRows(List<HttpServer.Route> registered) {
    registered.forEach(route -> RouteTable.row(route.method(), route.path()));
  }
}
