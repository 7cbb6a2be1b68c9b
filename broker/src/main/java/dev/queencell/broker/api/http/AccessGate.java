package dev.queencell.broker.api.http;

import dev.queencell.broker.api.auth.AccessControl;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;

/**
 * Request filter that authenticates and authorises every request with {@link AccessControl} before
 * routing, and records the subject of its token.
 */
public record AccessGate(AccessControl access) {
  private static final String SUBJECT = "queencell.subject";

  public void register(RoutesConfig routes) {
    if (access.enabled()) {
      routes.before(this::admit);
    }
  }

  /**
   * Applies the filter to the routes that run on a selector. A request whose token is not cached,
   * or must be refused, moves to its own thread and is checked there.
   */
  public AsyncRoutes<AsyncExchange> before(AsyncRoutes<AsyncExchange> routes) {
    return access.enabled() ? routes.onlyIf(this::admitCached) : routes;
  }

  private boolean admitCached(AsyncExchange exchange) {
    return access.admitCached(
        exchange.method(),
        exchange.path(),
        exchange.header("Authorization"),
        exchange::authenticatedAs);
  }

  private void admit(Context ctx) {
    var request = ctx.req();
    remember(
        ctx,
        access.admit(
            request.getMethod(), request.getRequestURI(), request.getHeader("Authorization")));
  }

  /** Records the subject of the request's token; null if it has no token. */
  public static void remember(Context ctx, String subject) {
    ctx.attribute(SUBJECT, subject);
  }

  static String subject(Context ctx) {
    return ctx.attribute(SUBJECT);
  }
}
