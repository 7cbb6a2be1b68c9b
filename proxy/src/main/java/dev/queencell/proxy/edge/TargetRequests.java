package dev.queencell.proxy.edge;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.route.Feature;
import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteTable;
import dev.queencell.api.targets.TargetCall;
import dev.queencell.http.Status;
import dev.queencell.http.link.RequestBytes;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.LocalExchange;
import dev.queencell.platform.Json;
import dev.queencell.proxy.body.BodyMemory;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.heap.ProxyHeapPlan;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import tools.jackson.databind.node.ObjectNode;

/**
 * Sends the pops and acknowledgements of the deliverer, which calls tenants' targets. They pass
 * {@link Admission} like a worker's, so they are billed, take turns at the broker, and wait for it
 * in an outage.
 *
 * <p>Thread-safe; call it on virtual threads.
 */
public final class TargetRequests {
  private static final String POP_PATH = "/api/v1/pop/queue/";
  private static final Route POP = RouteTable.row("GET", POP_PATH + "{queue}");
  private static final Route ACK_AND_POP = RouteTable.row("POST", POP.path());
  private static final Route ACK = RouteTable.row("POST", "/api/v1/ack");
  private static final Route REPORT = RouteTable.row("POST", TargetCall.REPORT_PATH);

  /** The broker ends a response behind the message that reaches the route's size. */
  private static final long RESPONSE_BYTES_MAX = 4L * POP.responseBytesMax();

  private final Edge edge;
  private final HttpServer server;

  /** Apart from that of requests: an endpoint may hold a payload for minutes, unlike an upload. */
  private final BodyMemory memory = new BodyMemory(ProxyHeapPlan.OWN.targetBodyBytes(), () -> 0);

  TargetRequests(Edge edge, HttpServer server) {
    this.edge = edge;
    this.server = server;
    edge.metrics.budget("target_body_bytes", memory::use);
  }

  /** Whether a cluster's status and plan let its targets be called. */
  public static boolean allows(ClusterView cluster) {
    return cluster.status().isServed() && cluster.features().contains(Feature.TARGETS);
  }

  /** For how long the cluster's message rate holds back its next pop. */
  public long pauseMs(ClusterView cluster) {
    return edge.enforcement.isOn() ? edge.cell.of(cluster).deliveryPauseMs() : 0;
  }

  /** Whether the cluster may have one more long poll. */
  public boolean mayWait(ClusterView cluster) {
    return edge.cell.of(cluster).mayPark();
  }

  /** The size of a pop's response for which the cluster has memory now. */
  public long availableBytes(ClusterView cluster) {
    return memory.availableBytes(cluster.id());
  }

  /** An empty reservation for the response of a pop. */
  public BodyMemory.Share share(ClusterView cluster) {
    return memory.share(cluster.id());
  }

  /**
   * Pops from a queue.
   *
   * @param acknowledgement is sent with the pop, and confirmed unless this throws; null for none
   * @param share is charged with the response
   * @return the response's JSON; null if it has no content
   * @throws IOException when the pop was refused, or its response is lost; nothing stays leased
   */
  public byte[] pop(
      ClusterView cluster,
      String queue,
      String query,
      TargetCall call,
      ObjectNode acknowledgement,
      BodyMemory.Share share)
      throws IOException {
    var path = POP_PATH + URLEncoder.encode(queue, StandardCharsets.UTF_8).replace("+", "%20");
    var route = acknowledgement == null ? POP : ACK_AND_POP;
    var body = acknowledgement == null ? ProxyExchange.NO_BODY : batchOf(acknowledgement);
    try (var http = server.local(route.method(), path, query, body)) {
      if (send(http, route, new TargetWire(cluster, call), body) == Status.NO_CONTENT) {
        return null;
      }
      return memory.read(http.responseBody(), http.responseBytes(), RESPONSE_BYTES_MAX, share);
    }
  }

  private static byte[] batchOf(ObjectNode acknowledgement) {
    var batch = Json.object();
    batch.putArray("acknowledgments").add(acknowledgement);
    return Json.bytes(batch);
  }

  /**
   * Acknowledges one message.
   *
   * @throws IOException when the broker has not confirmed it
   */
  public void acknowledge(ClusterView cluster, TargetCall call, ObjectNode json)
      throws IOException {
    post(ACK, cluster, call, Json.bytes(json));
  }

  /**
   * Tells the broker how a call without a message has ended.
   *
   * @param error null for none
   */
  public void report(ClusterView cluster, String queue, TargetCall call, String error)
      throws IOException {
    post(REPORT, cluster, call, Json.bytes(Json.object().put("queue", queue).put("error", error)));
  }

  private void post(Route route, ClusterView cluster, TargetCall call, byte[] json)
      throws IOException {
    try (var http = server.local("POST", route.path(), null, json)) {
      send(http, route, new TargetWire(cluster, call), json);
      http.responseBody().readAllBytes();
    }
  }

  private int send(LocalExchange http, Route route, Wire wire, byte[] body) throws IOException {
    new Admission(new ProxyExchange(edge, http, route, wire), body).serve();
    int status = http.awaitStatus();
    if (!Status.isSuccess(status)) {
      var text = new String(http.responseBody().readAllBytes(), StandardCharsets.UTF_8);
      throw new IOException(route + " got " + status + ": " + text);
    }
    return status;
  }

  /** The native protocol, for a caller inside the proxy that needs no key. */
  private static final class TargetWire extends NativeWire {
    private final ClusterView cluster;
    private final TargetCall call;

    TargetWire(ClusterView cluster, TargetCall call) {
      this.cluster = cluster;
      this.call = call;
    }

    @Override
    public boolean hasClient() {
      return false;
    }

    /** A call that has begun is acknowledged in any case, or its message would be sent again. */
    @Override
    public ClusterView authorize(Gatekeeper gatekeeper, ProxyExchange exchange, boolean mayBlock) {
      var newest = gatekeeper.directory().newest(cluster);
      if (exchange.route.pops() && !allows(newest)) {
        throw Refusals.forbidden("an active cluster with the feature targets");
      }
      exchange.callerName = "target";
      return newest;
    }

    @Override
    public void toBroker(ProxyExchange exchange, RequestBytes head) {
      head.header(InternalHeader.TARGET.field, call.header());
    }
  }
}
