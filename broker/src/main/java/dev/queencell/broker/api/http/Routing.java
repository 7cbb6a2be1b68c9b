package dev.queencell.broker.api.http;

import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteTable;
import dev.queencell.http.server.HttpServer;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.NotFoundResponse;
import java.util.List;

/**
 * Keeps the broker's router consistent with the {@link RouteTable}, whose rows define each route's
 * access level and size limits. A handler without a row fails the start, and a request without a
 * row gets 404, except a CORS preflight. So no request bypasses these rules, however the router
 * interprets its path.
 */
public final class Routing {
  private static final String ROUTE = "queencell.route";

  private Routing() {}

  /** The request's row in the route table; null when there is none. */
  public static Route of(Context ctx) {
    Route route = ctx.attribute(ROUTE);
    if (route == null) {
      route = RouteTable.find(ctx.req().getMethod(), ctx.req().getRequestURI());
      ctx.attribute(ROUTE, route);
    }
    return route;
  }

  /** Sets the row of a request whose route depends on its action rather than its path. */
  public static void assign(Context ctx, Route route) {
    ctx.attribute(ROUTE, route);
  }

  /** Responds with 404 to every request without a row, except a CORS preflight. */
  public static void refuseUnlisted(RoutesConfig routes) {
    routes.before(ctx -> {
      if (of(ctx) == null && !ctx.req().getMethod().equals("OPTIONS")) {
        throw new NotFoundResponse();
      }
    });
  }

  /**
   * Checks that every registered handler has a row.
   *
   * @throws IllegalArgumentException when one has none
   */
  public static void requireRows(List<HttpServer.Route> registered) {
    registered.forEach(route -> RouteTable.row(route.method(), route.path()));
  }
}
