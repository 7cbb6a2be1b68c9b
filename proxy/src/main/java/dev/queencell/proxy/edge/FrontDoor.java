package dev.queencell.proxy.edge;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.server.BrowserHeaders;
import dev.queencell.http.server.HttpServer;
import dev.queencell.proxy.directory.StateAwayException;
import dev.queencell.proxy.directory.StateClient;
import io.javalin.http.Context;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.message.BasicHeader;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;

/**
 * Carries sign-in, console and operators' calls of the control plane to the tenant state, which
 * keeps passwords, sessions and roles. Only the headers that it needs go along; what speaks for the
 * proxy itself is put in here and never taken from the client.
 *
 * <p>Thread-safe.
 */
record FrontDoor(StateClient state, Gatekeeper gatekeeper, TrustedProxies trusted) {
  private static final String PREFIX = "/api/edge/front";
  private static final String CONTROL_PLANE = "/api/cp/";
  private static final String PROTOCOL = "X-Forwarded-Proto";
  private static final Pattern PLAIN = Pattern.compile("[\\w/.~-]*");
  private static final int BODY_BYTES_MAX = 64 * 1024;

  /** A slow hash is meant to be slow. */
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
          "www-authenticate");

  /** True for the paths that go this way. An odd spelling is none of them. */
  static boolean carries(String rawPath) {
    boolean listed = rawPath.startsWith("/auth/") || rawPath.startsWith("/api/console/");
    return (listed && isPlain(rawPath)) || rawPath.equals("/.well-known/jwks.json");
  }

  /** True for the paths that go this way where operators may sign in. */
  static boolean isControlPlane(String rawPath) {
    return rawPath.startsWith(CONTROL_PLANE) && isPlain(rawPath);
  }

  void handle(Context ctx) throws IOException {
    var request = ServletContextRequest.getServletContextRequest(ctx.req());
    if (!METHODS.contains(request.getMethod())) {
      throw Refusals.routeBlocked();
    }
    refuseForeignSignIn(request);
    var body = HttpServer.body(ctx, BODY_BYTES_MAX);
    var prefix = isControlPlane(request.getHttpURI().getPath()) ? "" : PREFIX;
    var target = prefix + request.getHttpURI().getPathQuery();
    try {
      var answer = state.carry(request.getMethod(), target, headers(request), body, TIMEOUT_MS);
      send(ctx, request, answer);
    } catch (StateAwayException e) {
      throw Refusals.notConfigured();
    }
  }

  /** The tenant state would refuse it too, but only the proxy sees the headers that differ. */
  private static void refuseForeignSignIn(ServletContextRequest request) {
    var browser = new BrowserHeaders(request.getHeaders()::get);
    if (request.getMethod().equals("POST")
        && request.getHttpURI().getPath().equals("/auth/login")
        && browser.isForeign(false)) {
      throw new HttpProblem(
          403, "another site asked to log in here: " + browser.cause(), "forbidden");
    }
  }

  private static void send(Context ctx, ServletContextRequest request, StateClient.Answer answer)
      throws IOException {
    var response = request.getServletContextResponse();
    response.setStatus(answer.status());
    response.getHeaders().remove(HttpHeader.CONTENT_TYPE);
    for (var header : answer.headers()) {
      if (RETURNED.contains(header.getName().toLowerCase(Locale.ROOT))) {
        response.getHeaders().add(header.getName(), header.getValue());
      }
    }
    if (answer.body().length > 0) {
      ctx.res().setContentLength(answer.body().length);
      ctx.res().getOutputStream().write(answer.body());
    }
  }

  private List<Header> headers(ServletContextRequest request) {
    var client = request.getHeaders();
    var headers = new ArrayList<Header>();
    for (var name : FORWARDED) {
      for (var value : client.getValuesList(name)) {
        headers.add(new BasicHeader(name, value));
      }
    }
    if (new BrowserHeaders(client::get).isForeign(false)) {
      headers.add(new BasicHeader("Sec-Fetch-Site", "cross-site"));
    }
    if (request.getConnectionMetaData().isSecure()) {
      headers.removeIf(header -> header.getName().equals(PROTOCOL));
      headers.add(new BasicHeader(PROTOCOL, "https"));
    }
    var host = HostName.whole(client.get(HttpHeader.HOST));
    if (gatekeeper.isShared(host, client, true)) {
      headers.add(new BasicHeader("x-queen-edge-shared", "true"));
    } else {
      var cluster = gatekeeper.clusterAt(host, true);
      if (cluster != null) {
        headers.add(new BasicHeader("x-queen-edge-cluster", cluster.id()));
      }
    }
    headers.add(new BasicHeader("x-queen-edge-client", client(request, client)));
    return headers;
  }

  /** Whom attempts to sign in are counted under. */
  private String client(ServletContextRequest request, HttpFields headers) {
    var remote = request.getConnectionMetaData().getRemoteSocketAddress();
    if (!(remote instanceof InetSocketAddress peer) || peer.getAddress() == null) {
      return "unknown";
    }
    return trusted.client(peer.getAddress(), headers).getHostAddress();
  }

  private static boolean isPlain(String path) {
    return PLAIN.matcher(path).matches() && !path.contains("//") && !path.contains("/.");
  }
}
