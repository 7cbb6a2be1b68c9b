package dev.queencell.proxy.edge;

import dev.queencell.http.Headers;
import dev.queencell.http.server.BrowserHeaders;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.TrustedProxies;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.directory.StateUnavailableException;
import io.javalin.http.Context;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.message.BasicHeader;

/**
 * Forwards sign-in, console and operator (control plane) requests to the tenant-state service,
 * which stores passwords, sessions and roles. Only the client headers on an allowlist are
 * forwarded. The proxy's internal headers are set here, and never copied from the client.
 *
 * <p>Thread-safe.
 */
record StateForwarder(
    StateClient state, Gatekeeper gatekeeper, TrustedProxies trusted, StateRestart restart) {
  private static final String PREFIX = "/api/edge/front";
  private static final String CONTROL_PLANE = "/api/cp/";
  private static final String PROTOCOL = "X-Forwarded-Proto";
  private static final Pattern PLAIN = Pattern.compile("[\\w/.~-]*");
  private static final Pattern HOST_NAME = Pattern.compile("[a-z0-9.-]{1,253}");
  private static final int BODY_BYTES_MAX = 64 * 1024;

  /** Holds terms of service of 30,000 characters, at the six bytes of an escaped one. */
  private static final int CONTROL_BODY_BYTES_MAX = 192 * 1024;

  /** Password hashing is slow on purpose. */
  private static final long TIMEOUT_MS = 10_000;

  private static final Set<String> METHODS =
      Set.of("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE");

  private static final List<String> FORWARDED =
      List.of(
          "Cookie",
          "Authorization",
          "Content-Type",
          "Origin",
          "Sec-Fetch-Mode",
          PROTOCOL,
          Gatekeeper.ACCOUNT,
          Gatekeeper.ACT_CLUSTER);

  private static final Set<String> RETURNED =
      Set.of(
          "content-type",
          "set-cookie",
          "location",
          "retry-after",
          "cache-control",
          "content-security-policy",
          "x-content-type-options",
          "referrer-policy",
          "x-queen-ignored",
          "www-authenticate");

  /**
   * True for the paths that are forwarded to the tenant state; false for any unusual spelling of
   * them.
   */
  static boolean carries(String rawPath) {
    boolean listed = rawPath.startsWith("/auth/") || rawPath.startsWith("/api/console/");
    return (listed && isPlain(rawPath))
        || rawPath.equals("/.well-known/jwks.json")
        || rawPath.equals("/api/v1/account");
  }

  /** True for the operator's paths, which are forwarded too if operators may sign in. */
  static boolean isControlPlane(String rawPath) {
    return rawPath.startsWith(CONTROL_PLANE) && isPlain(rawPath);
  }

  void handle(Context ctx) throws IOException {
    var request = ctx.req();
    if (!METHODS.contains(request.getMethod())) {
      throw Refusals.routeBlocked();
    }
    refuseForeignSignIn(ctx);
    gatekeeper.noteUse(Credential.of(HttpServer.headers(ctx), "/", true, false), true);
    boolean controls = isControlPlane(request.getRequestURI());
    var body = HttpServer.body(ctx, controls ? CONTROL_BODY_BYTES_MAX : BODY_BYTES_MAX);
    var prefix = controls ? "" : PREFIX;
    var query = request.getQueryString() == null ? "" : "?" + request.getQueryString();
    var target = prefix + request.getRequestURI() + query;
    try {
      var headers = restart.retryLookUp(() -> headers(ctx));
      send(
          ctx,
          restart.retry(() -> state.carry(request.getMethod(), target, headers, body, TIMEOUT_MS)));
    } catch (StateUnavailableException e) {
      boolean isAlive = state.outageNanos() == 0;
      throw isAlive && e.getCause() instanceof SocketTimeoutException
          ? Refusals.tookTooLong()
          : Refusals.notConfigured();
    }
  }

  /** The tenant state would refuse it too, but only the proxy sees the headers that differ. */
  private static void refuseForeignSignIn(Context ctx) {
    var request = ctx.req();
    var browser = new BrowserHeaders(HttpServer.headers(ctx)::get);
    if (request.getMethod().equals("POST")
        && request.getRequestURI().equals("/auth/login")
        && browser.isForeign(false)) {
      throw new HttpProblem(
          403, "cross-site login request refused: " + browser.cause(), "forbidden");
    }
  }

  private static void send(Context ctx, StateClient.Response response) throws IOException {
    var returned =
        response.headers().stream()
            .filter(header -> RETURNED.contains(header.getName().toLowerCase(Locale.ROOT)))
            .map(header -> Map.entry(header.getName(), header.getValue()))
            .toList();
    HttpServer.relay(ctx, response.status(), returned, response.body());
  }

  private List<Header> headers(Context ctx) {
    var client = HttpServer.headers(ctx);
    var headers = new ArrayList<Header>();
    for (var name : FORWARDED) {
      for (var value : client.all(name)) {
        headers.add(new BasicHeader(name, value));
      }
    }
    if (new BrowserHeaders(client::get).isForeign(false)) {
      headers.add(new BasicHeader("Sec-Fetch-Site", "cross-site"));
    } else if (client.get("Sec-Fetch-Site") != null) {
      // Only browsers send this header, and they get the session cookie with a prefix.
      headers.add(new BasicHeader("Sec-Fetch-Site", "same-origin"));
    }
    if (ctx.req().isSecure()) {
      headers.removeIf(header -> header.getName().equals(PROTOCOL));
      headers.add(new BasicHeader(PROTOCOL, "https"));
    }
    var host = HostName.whole(client.get("Host"));
    if (HOST_NAME.matcher(host).matches()) {
      headers.add(new BasicHeader("x-queen-edge-host", host));
    }
    if (gatekeeper.isShared(host, client, true)) {
      headers.add(new BasicHeader("x-queen-edge-shared", "true"));
    } else {
      var cluster = gatekeeper.clusterAt(host, true);
      if (cluster != null) {
        headers.add(new BasicHeader("x-queen-edge-cluster", cluster.id()));
      }
    }
    headers.add(new BasicHeader("x-queen-edge-client", client(ctx, client)));
    return headers;
  }

  /** The client address by which sign-in attempts are throttled. */
  private String client(Context ctx, Headers headers) {
    var peer = HttpServer.peer(ctx);
    return peer == null ? "unknown" : trusted.client(peer, headers).getHostAddress();
  }

  private static boolean isPlain(String path) {
    return PLAIN.matcher(path).matches() && !path.contains("//") && !path.contains("/.");
  }
}
