package dev.queencell.proxy.edge;

import dev.queencell.console.ConsolePage;
import dev.queencell.http.Json;
import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.selector.ClientProbes;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Tls;
import dev.queencell.proxy.body.BodyMemory;
import dev.queencell.proxy.directory.Directory;
import dev.queencell.proxy.directory.StateClient;
import dev.queencell.proxy.directory.UsedKeys;
import dev.queencell.proxy.limit.CellUse;
import dev.queencell.proxy.limit.Inventory;
import dev.queencell.proxy.meter.Meter;
import dev.queencell.proxy.metrics.EdgeMetrics;
import dev.queencell.proxy.upstream.Owners;
import dev.queencell.proxy.upstream.WaitingRoom;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.function.BooleanSupplier;

/**
 * The tenants' listener: {@code /healthz}, sign-in and console, and everything else for the
 * brokers.
 */
public final class EdgeApi implements AutoCloseable {
  /** What the listener works with; all of it outlives it. */
  public record Parts(
      Directory directory,
      UsedKeys usedKeys,
      CellUse cell,
      AsyncClient brokers,
      Owners owners,
      BooleanSupplier knowsTenants,
      Inventory inventory,
      Meter meter,
      StateClient state,
      Enforcement enforcement,
      EdgeMetrics metrics) {}

  /** For requests that run; parked pops are cut at once. */
  private static final long STOP_TIMEOUT_MS = 5_000;

  /**
   * What waits for a broker that is away may hold so much of the heap: half of what bodies may
   * take, so that those for other brokers are read meanwhile.
   */
  private static final int ROOM_SHARE = 16;

  /** All bodies but one may take so much of the heap. */
  private static final int BODIES_SHARE = 8;

  private final EdgePolicy policy;
  private final Enforcement enforcement;
  private final FrontDoor frontDoor;
  private final ConsolePage console =
      new ConsolePage(ctx -> Json.object().put("hasSession", ctx.cookie("queen_session") != null));
  private final Waiting waiting;
  private final BooleanSupplier knowsTenants;
  private final WaitingRoom room;
  private final HttpServer server;

  private EdgeApi(String host, int port, Tls tls, EdgePolicy policy, Parts parts) {
    this.policy = policy;
    this.knowsTenants = parts.knowsTenants();
    this.enforcement = parts.enforcement();
    var metrics = parts.metrics();
    var notes = new LimitNotes(metrics);
    var quota = new LimitCheck(policy, enforcement, parts.inventory(), notes);
    var gate = new CallGate();
    metrics.gauge("calls_running", "Calls at a broker, parked pops aside", gate::running);
    metrics.gauge("calls_waiting", "Calls that wait for their turn", gate::waiting);
    var gatekeeper = new Gatekeeper(parts.directory(), parts.usedKeys(), parts.cell(), policy);
    this.waiting = new Waiting(gatekeeper);
    this.room = new WaitingRoom(parts.owners(), Runtime.getRuntime().maxMemory() / ROOM_SHARE);
    var memory = new BodyMemory(Runtime.getRuntime().maxMemory() / BODIES_SHARE);
    var late = new LateAcknowledgements(parts.brokers(), room, policy);
    show(metrics, room, memory, late);
    var shared =
        new BrokerRoutes.Parts(
            gatekeeper,
            parts.cell(),
            quota,
            new ManagementBodies(quota),
            new SessionCalls(parts.state()),
            parts.brokers(),
            policy,
            room,
            gate,
            waiting,
            late,
            parts.meter(),
            memory,
            notes,
            metrics);
    var brokerRoutes = new BrokerRoutes(shared);
    metrics.gauge("direct_requests", "Requests that took no thread", brokerRoutes::asyncRequests);
    this.frontDoor = new FrontDoor(parts.state(), gatekeeper, policy.trustedProxies());
    // Before every route: the paths are classified here, not by the server's router.
    this.server =
        HttpServer.start(
            HttpServer.listen(host, port),
            tls,
            STOP_TIMEOUT_MS,
            ClientProbes.DEFAULT,
            routes -> routes.before(this::serve),
            new HttpServer.Async(brokerRoutes, null, parts.brokers()));
  }

  /**
   * Starts listening.
   *
   * @param tls null for plain HTTP
   * @throws IllegalStateException when the address can't be bound
   */
  public static EdgeApi start(String host, int port, Tls tls, EdgePolicy policy, Parts parts) {
    return new EdgeApi(host, port, tls, policy, parts);
  }

  /** The port that is listened on. */
  public int port() {
    return server.port();
  }

  /**
   * Something changed about a cluster or about who may use it: pops that wait are judged again.
   *
   * @param clusterId empty for all
   */
  public void changed(String clusterId) {
    waiting.judgeAgain(clusterId);
  }

  @Override
  public void close() {
    waiting.stop();
    room.close();
    server.close();
  }

  private static void show(
      EdgeMetrics metrics, WaitingRoom room, BodyMemory memory, LateAcknowledgements late) {
    metrics.gauge("body_free_bytes", "Memory for bodies that is not taken", memory::freeBytes);
    metrics.gauge(
        "late_acknowledgements",
        "Acknowledgements carried out after their clients had given up",
        late::carriedOut);
    metrics.gauge("broker_waits", "Requests that wait for a broker that is away", room::waiting);
    metrics.gauge("broker_wait_bytes", "Memory that they hold", room::bytes);
    metrics.gauge("broker_waits_ended", "Requests that were sent after such a wait", room::wentOn);
    metrics.gauge("broker_waits_late", "Requests that gave up waiting", room::gaveUp);
    metrics.gauge("broker_waits_refused", "Requests for which there was no room", room::refused);
  }

  private void serve(Context ctx) throws IOException {
    ctx.skipRemainingHandlers();
    if (ctx.req().getRequestURI().equals(BrokerRoutes.HEALTH)) {
      health(ctx);
    } else if (ctx.req().getRequestURI().equals(BrokerRoutes.LIVE)) {
      probed(ctx, 200, "live");
    } else if (ctx.req().getRequestURI().equals(BrokerRoutes.READY)) {
      ready(ctx);
    } else if (ConsolePage.owns(ctx.req().getRequestURI())) {
      console.serve(ctx);
    } else {
      frontDoor.handle(ctx);
    }
  }

  private void health(Context ctx) throws IOException {
    HttpServer.json(
        ctx,
        200,
        Json.bytes(
            Json.object()
                .put("enforce", enforcement.isOn())
                .put("shared_hosts", policy.sharedHosts().size())
                .put("status", "ok")
                .put("tenant_header", policy.tenantHeader())));
  }

  /**
   * A broker that is away leaves the proxy ready: the proxy holds its requests and serves other
   * cells.
   */
  private void ready(Context ctx) throws IOException {
    if (knowsTenants.getAsBoolean()) {
      probed(ctx, 200, "ready");
    } else {
      probed(ctx, 503, "tenant_state_away");
    }
  }

  private static void probed(Context ctx, int status, String word) throws IOException {
    HttpServer.json(ctx, status, Json.bytes(Json.object().put("status", word)));
  }
}
