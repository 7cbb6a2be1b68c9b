package dev.queencell.broker.api.http;

import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.server.BrowserHeaders;
import dev.queencell.platform.HttpProblem;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Request filter against cross-site requests, since any web page that is open on a nearby machine
 * can reach the broker's port. Requests that don't come from a browser always pass. Thread-safe.
 *
 * <ul>
 *   <li>A page of another origin is refused, unless CORS allows that origin or the user follows a
 *       link that pops nothing.
 *   <li>A page whose host name was pointed at the broker (DNS rebinding) has the same origin. So a
 *       broker without tokens serves browsers only under host names that no attacker can own.
 * </ul>
 *
 * @param corsOrigin the allowed origin, or {@code *}; null for none
 * @param hosts public host names that browsers may use, in lower case; {@code *} for all
 * @param checksTokens whether requests need a token, which a foreign page does not have
 */
public record BrowserGate(String corsOrigin, Set<String> hosts, boolean checksTokens) {
  private static final String ALL = "*";
  private static final String ALLOW_ORIGIN = "Access-Control-Allow-Origin";
  private static final Pattern PORT = Pattern.compile("\\.?(:\\d*)?$");

  /** IP addresses, single-label names, and domains that the public DNS does not resolve. */
  private static final Pattern PRIVATE_HOST =
      Pattern.compile("\\[.*]|[\\d.]+|[^.]*|.*\\.(localhost|local|internal|home\\.arpa)");

  public void register(RoutesConfig routes) {
    // Every preflight gets a 204; only the headers of allow() permit the page's request.
    routes.options("/*", Responses::nothing);
    routes.before(this::admit);
  }

  /**
   * Applies the filter to the routes that run on a selector. Non-browser requests and the CORS
   * origin pass; any other request moves to its own thread and is checked there.
   */
  public AsyncRoutes<AsyncExchange> before(AsyncRoutes<AsyncExchange> routes) {
    return withCors(routes)
        .onlyIf(exchange ->
            !new BrowserHeaders(exchange::header).isPresent()
                || isAllowed(exchange.header("Origin")));
  }

  /** Only adds the CORS header to responses. For links, where the proxy has checked the origin. */
  public AsyncRoutes<AsyncExchange> withCors(AsyncRoutes<AsyncExchange> routes) {
    if (corsOrigin == null) {
      return routes;
    }
    return routes.onlyIf(exchange -> {
      exchange.responseHeader(ALLOW_ORIGIN, corsOrigin);
      return true;
    });
  }

  private void admit(Context ctx) {
    var method = ctx.req().getMethod();
    if (corsOrigin != null) {
      allow(ctx, method);
    }
    var browser = new BrowserHeaders(ctx.req()::getHeader);
    if (method.equals("OPTIONS") || !browser.isPresent() || isAllowed(ctx.header("Origin"))) {
      return;
    }
    var route = Routing.of(ctx);
    boolean pops = route != null && route.pops();
    boolean followsLink = browser.isNavigation() && method.equals("GET") && !pops;
    if (!followsLink && browser.isForeign(pops)) {
      throw forbidden(
          ("a page of another origin sent this request (%s); QUEENCELL_CORS_ORIGIN allows an"
                  + " origin")
              .formatted(browser.cause()));
    }
    if (!checksTokens && !browser.isSecureAndForwarded() && !isKnown(ctx.header("Host"))) {
      throw forbidden(
          "browsers can't use this host name for the broker; add it to QUEENCELL_BROWSER_HOSTS");
    }
  }

  private void allow(Context ctx, String method) {
    var response = ctx.res();
    response.setHeader(ALLOW_ORIGIN, corsOrigin);
    if (method.equals("OPTIONS")) {
      response.setHeader("Access-Control-Allow-Methods", "GET, POST, PUT, DELETE, OPTIONS");
      response.setHeader("Access-Control-Allow-Headers", "Content-Type, Authorization");
      response.setHeader("Access-Control-Max-Age", "86400");
    }
  }

  private boolean isAllowed(String origin) {
    return corsOrigin != null && (corsOrigin.equals(ALL) || corsOrigin.equalsIgnoreCase(origin));
  }

  private boolean isKnown(String hostHeader) {
    var withPort = Objects.requireNonNullElse(hostHeader, "").toLowerCase(Locale.ROOT);
    var host = PORT.matcher(withPort).replaceFirst("");
    return PRIVATE_HOST.matcher(host).matches() || hosts.contains(host) || hosts.contains(ALL);
  }

  private static HttpProblem forbidden(String text) {
    return new HttpProblem(403, text, "forbidden");
  }
}
