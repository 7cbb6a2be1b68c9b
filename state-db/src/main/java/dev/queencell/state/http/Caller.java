package dev.queencell.state.http;

import dev.queencell.http.server.SessionCookie;
import io.javalin.http.Context;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The credential, addressed cluster (a tenant's set of queues) and client address of a user's
 * request, as the proxy forwards them.
 *
 * <p>To prevent cross-site request forgery, a cookie is only accepted where one of our own pages
 * can have sent it: not on a navigation to an API path, and not on a call from another site's page.
 * An {@code Authorization} header is always accepted, since a browser never sends it on its own.
 *
 * @param account the id of the account for which the request means to act
 */
public record Caller(
    Optional<String> bearer,
    Optional<String> cookie,
    Optional<String> account,
    Optional<UUID> hostCluster,
    boolean sharedHost,
    Optional<String> actCluster,
    String client,
    boolean https) {

  /** The prefix that the proxy puts before the path of the client's request. */
  public static final String FRONT = "/api/edge/front";

  private static final String CLUSTER = "x-queen-edge-cluster";
  private static final String BEARER = "Bearer ";
  private static final String KEY_PREFIX = "qk_";

  public static Caller of(Context ctx) {
    var request = ctx.req();
    var authorization = Optional.ofNullable(request.getHeader("Authorization"));
    boolean navigates = "navigate".equals(request.getHeader("Sec-Fetch-Mode"));
    boolean changes = !request.getMethod().equals("GET") && !request.getMethod().equals("HEAD");
    boolean foreign = (changes || !navigates) && isForeign(ctx);
    boolean isApi = !ctx.path().startsWith(FRONT + "/auth/");
    return new Caller(
        authorization
            .filter(value -> value.regionMatches(true, 0, BEARER, 0, BEARER.length()))
            .map(value -> value.substring(BEARER.length()).strip()),
        SessionCookie.token(cookieHeaders(ctx))
            .filter(value -> !value.startsWith(KEY_PREFIX))
            .filter(value -> !(navigates && isApi) && !foreign),
        Optional.ofNullable(request.getHeader("x-queen-account")),
        Optional.ofNullable(Field.of(CLUSTER, request.getHeader(CLUSTER)).uuid()),
        "true".equals(request.getHeader("x-queen-edge-shared")),
        Optional.ofNullable(request.getHeader("x-queen-act-cluster")).map(String::strip),
        Optional.ofNullable(request.getHeader("x-queen-edge-client")).orElse("unknown"),
        "https".equalsIgnoreCase(request.getHeader("X-Forwarded-Proto")));
  }

  /** The session token: the header's, else the cookie's. */
  public Optional<String> token() {
    return bearer.isPresent() ? bearer.filter(value -> !isKey(value)) : cookie;
  }

  /** The API key, where one was sent. */
  public Optional<String> key() {
    return bearer.filter(Caller::isKey);
  }

  /** Whether the browser marks the request as coming from another site. */
  public static boolean isForeign(Context ctx) {
    var site = ctx.req().getHeader("Sec-Fetch-Site");
    return "cross-site".equals(site) || "same-site".equals(site);
  }

  /**
   * Browsers send this header over HTTPS; Node's {@code fetch} sends only {@code Sec-Fetch-Mode}.
   */
  public static boolean isBrowser(Context ctx) {
    return ctx.req().getHeader("Sec-Fetch-Site") != null;
  }

  public static List<String> cookieHeaders(Context ctx) {
    return Collections.list(ctx.req().getHeaders("Cookie"));
  }

  static boolean isAtFront(Context ctx) {
    return ctx.path().startsWith(FRONT + "/");
  }

  private static boolean isKey(String value) {
    return value.startsWith(KEY_PREFIX);
  }
}
