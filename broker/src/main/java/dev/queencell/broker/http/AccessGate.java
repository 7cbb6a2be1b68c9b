package dev.queencell.broker.http;

import dev.queencell.broker.auth.AccessControl;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;

/** Asks {@link AccessControl} before any route is looked for, and remembers who was let in. */
public record AccessGate(AccessControl access) {
  private static final String SUBJECT = "queencell.subject";

  public void register(RoutesConfig routes) {
    if (access.enabled()) {
      routes.before(this::admit);
    }
  }

  /**
   * Puts the gate before routes without a thread. A request whose token is new, or has to be
   * refused, takes a thread and is judged there.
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

  /** Notes whose token a request came with; null for none. */
  public static void remember(Context ctx, String subject) {
    ctx.attribute(SUBJECT, subject);
  }

  static String subject(Context ctx) {
    return ctx.attribute(SUBJECT);
  }
}
