package dev.queencell.proxy.edge;

import dev.queencell.api.route.NamedPaths;
import dev.queencell.console.ConsolePage;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.selector.ClientProbes;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Listener;
import dev.queencell.http.server.SessionCookie;
import dev.queencell.http.tls.Tls;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import dev.queencell.proxy.directory.KeptLibraries;
import dev.queencell.proxy.limit.Visitors;
import dev.queencell.proxy.route.RouteClassifier;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import tools.jackson.databind.node.ObjectNode;

/**
 * The proxy's public HTTP server, which tenants connect to. It serves health checks, sign-in and
 * the console, and passes all other requests through authentication and plan limits ({@link
 * Admission}) to the brokers.
 */
public final class EdgeApi implements AsyncRoutes<ConnectionExchange>, AutoCloseable {
  /**
   * The time that running requests get at shutdown, also those that wait for a broker. Long polls
   * end at once.
   */
  private static final long DRAIN_MS = 5_000;

  /** For the error responses to requests whose broker has not come back during the drain. */
  private static final long STOP_TIMEOUT_MS = 500;

  private static final Set<String> PROBES = Set.of("/healthz", "/live", "/ready");

  private final ConsolePage console;
  private final Edge edge;
  private final AsyncRoutes<ConnectionExchange> sqs;
  private final StateForwarder stateForwarder;
  private final BooleanSupplier knowsTenants;
  private final HttpServer server;

  /**
   * Starts serving on a port that is already open, including the clients that have connected so
   * far.
   *
   * @param accepted the connections to that port that were already accepted
   * @param tls null for plain HTTP
   * @param sqs serves SQS calls, and declines all other requests
   */
  public EdgeApi(
      ServerSocketChannel socket,
      Queue<SocketChannel> accepted,
      Tls tls,
      Edge edge,
      AsyncRoutes<ConnectionExchange> sqs,
      BooleanSupplier knowsTenants) {
    this.edge = edge;
    this.sqs = sqs;
    this.knowsTenants = knowsTenants;
    this.console =
        new ConsolePage(
            ctx -> visitor(ctx).put("isRehearsal", edge.policy.isRehearsal()),
            new KeptLibraries(edge.state));
    this.stateForwarder =
        new StateForwarder(
            edge.state,
            edge.gatekeeper,
            edge.policy.trustedProxies(),
            new StateRestart(edge.state));
    // Before every route: the paths are classified here, not by the server's router.
    this.server =
        HttpServer.start(
            new Listener(socket, tls, ClientProbes.DEFAULT, edge.connections, accepted)
                .withIdleTimeoutMs(edge.policy.idleTimeoutMs()),
            STOP_TIMEOUT_MS,
            routes -> routes.before(this::serveOwn),
            new HttpServer.Async(this, null, edge.brokers),
            NamedPaths::whole);
  }

  private static ObjectNode visitor(Context ctx) {
    var session = SessionCookie.token(HttpServer.headers(ctx).all("Cookie"));
    return Json.object().put("hasSession", session.isPresent());
  }

  public int port() {
    return server.port();
  }

  /** The way by which the deliverer's requests enter this server. */
  public TargetRequests targetRequests() {
    return new TargetRequests(edge, server);
  }

  @Override
  public void close() {
    server.handOver();
    edge.parkedPops.stop();
    server.drain(DRAIN_MS);
    edge.outageQueue.close();
    server.close();
  }

  @Override
  public boolean begin(ConnectionExchange http) {
    var path = http.path();
    if (path == null || !path.startsWith("/api/v1/")) {
      return sqs.begin(http);
    }
    var route = RouteClassifier.classify(http.method(), path);
    return route.operation().isFrequent() && new Admission(edge, http, route).begin();
  }

  @Override
  public boolean serve(ConnectionExchange http) {
    if (isOwn(http.path()) || isBrowserAtRoot(http)) {
      if (!PROBES.contains(http.path())) {
        pace(http);
      }
      return false;
    }
    if (!sqs.serve(http)) {
      new Admission(edge, http, RouteClassifier.classify(http.method(), http.path())).serve();
    }
    return true;
  }

  @Override
  public void refuse(ConnectionExchange http, HttpProblem problem) {
    sqs.refuse(http, problem);
  }

  /** Throttles console calls and sign-in attempts; refuses them at the maximum delay. */
  private void pace(ConnectionExchange http) {
    var client = edge.client(http);
    long pauseMs;
    if (http.path().equals("/auth/login") && http.method().equals("POST")) {
      pauseMs = edge.visitors.signInPauseMs(client);
    } else {
      var session =
          StateForwarder.carries(http.path()) || StateForwarder.isControlPlane(http.path())
              ? Credential.of(http.headers(), "/", true, false).sessionHash()
              : null;
      pauseMs = edge.visitors.callPauseMs(client, session);
    }
    if (pauseMs > 0) {
      Interrupts.sleep(pauseMs);
    }
    if (pauseMs == Visitors.PAUSE_MS_MAX) {
      edge.metrics.refused("rate_limited");
      throw Refusals.rateLimited("too many requests from this session or IP address", 1);
    }
  }

  /** A call of SQS at the same path has an action in its query or body. */
  private static boolean isBrowserAtRoot(ConnectionExchange http) {
    return http.path().equals("/")
        && http.method().equals("GET")
        && Objects.toString(http.header("Accept"), "").contains("text/html")
        && http.header("Authorization") == null
        && !Objects.toString(http.query(), "").contains("Action=");
  }

  /** True for the paths that are not forwarded to a broker. */
  private boolean isOwn(String path) {
    return PROBES.contains(path)
        || StateForwarder.carries(path)
        || ConsolePage.owns(path)
        || (edge.policy.operatorEnabled() && StateForwarder.isControlPlane(path));
  }

  private void serveOwn(Context ctx) throws IOException {
    ctx.skipRemainingHandlers();
    addHsts(ctx);
    switch (ctx.req().getRequestURI()) {
      case "/" ->
          HttpServer.relay(ctx, 302, List.of(Map.entry("Location", "/console/")), new byte[0]);
      case "/healthz" -> health(ctx);
      case "/live" -> probed(ctx, 200, "live");
      case "/ready" -> ready(ctx);
      case String path when ConsolePage.owns(path) -> console.serve(ctx);
      default -> stateForwarder.handle(ctx);
    }
  }

  /**
   * HSTS applies to every port of a host name, so it is never sent for localhost, which other
   * programs share. Any client's {@code X-Forwarded-Proto} counts, because browsers ignore HSTS
   * over plain HTTP.
   */
  private void addHsts(Context ctx) {
    var host = HostName.whole(ctx.header("Host"));
    boolean https =
        ctx.req().isSecure() || "https".equalsIgnoreCase(ctx.header("X-Forwarded-Proto"));
    if (edge.policy.hstsSeconds() >= 0
        && https
        && !HostName.isAddress(host)
        && !host.endsWith(".localhost")) {
      ctx.header("Strict-Transport-Security", "max-age=" + edge.policy.hstsSeconds());
    }
  }

  private void health(Context ctx) throws IOException {
    var health =
        Json.object()
            .put("enforce", edge.enforcement.isOn())
            .put("shared_hosts", edge.policy.sharedHosts().size())
            .put("status", "ok")
            .put("tenant_header", edge.policy.tenantHeader());
    if (edge.policy.targets().isOn()) {
      health.put("targets", true);
    }
    HttpServer.json(ctx, 200, Json.bytes(health));
  }

  /**
   * The proxy stays ready while a broker is unavailable: it queues that broker's requests and
   * serves other cells.
   */
  private void ready(Context ctx) throws IOException {
    if (knowsTenants.getAsBoolean()) {
      probed(ctx, 200, "ready");
    } else {
      probed(ctx, 503, "tenant_state_away");
    }
  }

  private static void probed(Context ctx, int status, String state) throws IOException {
    HttpServer.json(ctx, status, Json.bytes(Json.object().put("status", state)));
  }
}
