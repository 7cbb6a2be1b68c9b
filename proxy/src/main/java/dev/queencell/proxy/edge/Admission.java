package dev.queencell.proxy.edge;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Route;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.proxy.body.BodyMemory;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.NotRememberedException;
import dev.queencell.proxy.edge.Window.Kind;
import dev.queencell.proxy.limit.Allowance;
import dev.queencell.proxy.limit.Allowance.Purpose;
import dev.queencell.proxy.limit.Denial;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Admits or refuses one request, first by its {@link Gatekeeper} and then by its limits, and has it
 * forwarded: turns the request into questions to its cluster's {@link Allowance}. Refusals are
 * thrown, and {@link Reply} words them.
 *
 * <p>Pushes, pops, acknowledgements, transactions and key-value calls are mostly judged on the
 * selector's thread. Everything else takes a thread of its own, which may wait: for the tenant
 * state, for a large body or one of unknown length, for a queue's options, for the cluster's byte
 * rate.
 *
 * <p>Serves one request, one step at a time.
 */
public final class Admission {
  /** The prefix of the memory share of acknowledgements, which must not wait behind pushes. */
  private static final String SETTLING = "settling ";

  private final Edge edge;
  private final ConnectionExchange http;
  private final ProxyExchange exchange;
  private final Reply reply;

  /** The body that the request's own thread has read, until it is forwarded; else null. */
  private byte[] bodyRead;

  public Admission(Edge edge, ConnectionExchange http, Route route) {
    this(new ProxyExchange(edge, http, route), null);
  }

  /**
   * @param body null unless it has been read, as that of an SQS call is for its signature
   */
  public Admission(ProxyExchange exchange, byte[] body) {
    this.edge = exchange.edge;
    this.http = exchange.http;
    this.exchange = exchange;
    this.reply = new Reply(exchange);
    this.bodyRead = body;
  }

  /** Serves a frequent request without a thread; false, and nothing taken, when it needs one. */
  public boolean begin() {
    if (!exchange.hasSmallBody() || exchange.bodyLength > exchange.bodyBytesMax()) {
      return false;
    }
    ClusterView cluster;
    try {
      cluster = edge.gatekeeper.admitAtOnce(exchange);
    } catch (NotRememberedException | HttpProblem e) {
      return false;
    }
    if (edge.cell.mayAsk(cluster) || exchange.credential.session() != null) {
      return false;
    }
    enter(cluster);
    var purpose = purpose();
    boolean mayPause = purpose != Purpose.SETTLE && exchange.limits.use().bytesPauseMs() > 0;
    mayPause |= exchange.wire.lacksTokens(exchange);
    // At a limit, the body decides whether the request passes as a settlement.
    mayPause |= Inspection.maySettle(exchange.route.operation()) && isAtLimit();
    if (mayPause || (bodyRead == null && !exchange.share.tryTake(exchange.bodyLength))) {
      return false;
    }
    edge.directRequests.increment();
    guarded(
        () -> {
          claimConnection();
          long pauseMs = takeToken(purpose);
          exchange.limits.moved(exchange.bodyLength);
          if (pauseMs > 0) {
            exchange.after(pauseMs, () -> guarded(() -> forward(bodyRead)));
          } else if (purpose == Purpose.SETTLE || exchange.route.is(Operation.KV_KEY)) {
            forward(bodyRead);
          } else if (bodyRead != null) {
            forward(inspected());
          } else if (exchange.bodyLength == 0 && purpose == Purpose.CONSUME) {
            forward(ProxyExchange.NO_BODY);
          } else {
            readSmallBody(this::inspectAtOnce, HttpServer::brokenBody);
          }
        });
    return true;
  }

  /** Serves any request, on a thread of its own. */
  public void serve() {
    forwardAfter(
        () -> {
          enter(admitted());
          claimConnection();
          takeRequest();
          return inspected();
        });
  }

  /** Serves a request that the proxy answers itself, on a thread of its own. */
  public void respond(Function<Credential, byte[]> responding) {
    try {
      enter(admitted());
      claimConnection();
      takeRequest();
      reply.own(responding.apply(exchange.credential));
    } catch (RuntimeException | Error e) {
      http.execute(() -> reply.refuse(e));
    }
  }

  private ClusterView admitted() {
    try {
      try {
        return edge.gatekeeper.admit(exchange, false);
      } catch (NotRememberedException e) {
        return exchange.lookUp(() -> edge.gatekeeper.admit(exchange, true));
      }
    } catch (HttpProblem e) {
      if (Refusals.usageClass(e) != null) {
        // A push block is reported before authentication; only a valid key's refusal is metered.
        exchange.refusedCluster = exchange.lookUp(() -> edge.gatekeeper.clusterOfKey(exchange));
      }
      throw e;
    }
  }

  private void enter(ClusterView cluster) {
    exchange.limits = new Allowance(edge.rules, cluster, edge.cell.of(cluster), exchange);
    var holder = acknowledgesMany() ? SETTLING + cluster.id() : cluster.id();
    if (exchange.share == null) {
      exchange.share = edge.memory.share(holder);
    } else {
      exchange.share.passTo(holder);
      exchange.place.leave();
    }
    exchange.place = edge.window.place(cluster.id(), kind());
  }

  private Kind kind() {
    if (exchange.route.pops()) {
      return Kind.POP;
    }
    if (exchange.lists()) {
      return exchange.credential.session() == null ? Kind.LIST : Kind.LIST_OF_PERSON;
    }
    return switch (purpose()) {
      case SETTLE -> Kind.SETTLE;
      case PRODUCE -> Kind.PUSH;
      case CONSUME, SCRAPE, OTHER -> Kind.OTHER;
    };
  }

  private boolean acknowledgesMany() {
    return exchange.bodyLength > BodyMemory.UNCOUNTED_BYTES_MAX
        && (purpose() == Purpose.SETTLE || purpose() == Purpose.CONSUME);
  }

  /** A connection beyond the cluster's limit serves this request, and then ends. */
  private void claimConnection() {
    var cluster = exchange.cluster();
    long limit = cluster.limits().get(PlanLimit.MAX_CONNECTIONS);
    boolean applies = limit != ClusterLimits.UNLIMITED && edge.enforcement.isOn();
    if (!edge.connections.claim(http, cluster.id(), applies ? limit : Long.MAX_VALUE)) {
      edge.notes.blocked(cluster, "connections");
      http.responseHeader("Connection", "close");
    }
  }

  private Purpose purpose() {
    return switch (exchange.route.operation()) {
      case ACK, RENEWAL, EPHEMERAL_ACK -> Purpose.SETTLE;
      case POP, EPHEMERAL_POP -> exchange.route.acksAndPops() ? Purpose.SETTLE : Purpose.CONSUME;
      case PUSH, EPHEMERAL_PUSH, TRANSACTION, TIMERS_BATCH -> Purpose.PRODUCE;
      case SCRAPE -> Purpose.SCRAPE;
      default -> Purpose.OTHER;
    };
  }

  private long takeToken(Purpose purpose) {
    return exchange.route.acksAndPops()
        ? AckAndPop.takeRequest(exchange)
        : exchange.limits.takeRequest(purpose);
  }

  /** Takes a token from the request bucket, and throttles the request by the cluster's rates. */
  private void takeRequest() {
    var limits = exchange.limits;
    var purpose = purpose();
    // People have buckets of their own, so that the cluster's programs can't lock them out.
    boolean isPerson =
        exchange.credential.session() != null
            && edge.visitors.tryCall(edge.client(http), exchange.credential.sessionHash());
    if (isAtLimit() && onlySettles()) {
      purpose = Purpose.SETTLE;
    }
    boolean mayWait = exchange.wire.waitForTokens(exchange);
    if (!isPerson) {
      pause(takeToken(purpose));
    }
    boolean isPaced =
        purpose != Purpose.SETTLE && !(isPerson && (exchange.lists() || exchange.manages()));
    long pauseMs = isPaced ? limits.bytesPauseMs() : 0;
    // Counted before the pause, or all large bodies that pause now would go on at the same instant.
    // A body over the bound is refused unread, or is counted when it begins to pass in pieces.
    if (exchange.bodyLength <= exchange.bodyBytesMax()) {
      limits.moved(Math.max(exchange.bytesIn, exchange.bodyLength));
    }
    pause(pauseMs);
    limits.resume();
    if (pauseMs > 0 || mayWait) {
      // The key may have been revoked, or the cluster suspended, during the pause.
      var _ = admitted();
    }
  }

  private boolean isAtLimit() {
    var use = exchange.limits.use();
    return use.isOutOfRequests() || use.bytesPauseMs() > 0;
  }

  /** Whether a small body does nothing but acknowledge messages, or renew and release locks. */
  private boolean onlySettles() {
    return Inspection.maySettle(exchange.route.operation())
        && exchange.hasSmallBody()
        && Inspection.onlySettles(exchange.route.operation(), body());
  }

  private static void pause(long ms) {
    if (ms > 0) {
      Interrupts.sleep(ms);
    }
  }

  private void inspectAtOnce(byte[] body) {
    exchange.bytesIn = body.length;
    exchange.wire.inspect(exchange, () -> body);
    forward(body);
  }

  /**
   * Runs checks that may block on the caller's thread, then forwards on the selector's.
   *
   * @param inspecting gives the body; null when nothing of it was read
   */
  private void forwardAfter(Supplier<byte[]> inspecting) {
    byte[] body;
    try {
      body = inspecting.get();
    } catch (RuntimeException | Error e) {
      http.execute(() -> reply.refuse(e));
      return;
    }
    http.execute(() -> guarded(() -> forward(body)));
  }

  private void forward(byte[] body) {
    if (body == null && exchange.hasSmallBody()) {
      readSmallBody(this::forward, Refusals::bodyCutShort);
      return;
    }
    if (exchange.route.acksAndPops()) {
      AckAndPop.admitBytes(exchange, body);
    }
    if (exchange.route.pops() && exchange.limits.limitsBatch()) {
      exchange.wire.limitBatch(exchange);
    }
    reply.showLimits();
    if (exchange.waiting.waits()) {
      park();
    }
    bodyRead = null;
    new Forwarding(exchange, reply, body).begin();
  }

  private void park() {
    try {
      exchange.limits.park();
    } catch (Denial denial) {
      if (!exchange.route.acksAndPops()) {
        throw denial;
      }
      AckAndPop.refusePop(exchange, denial);
    }
  }

  private void readSmallBody(Consumer<byte[]> next, Supplier<HttpProblem> broken) {
    exchange.readSmallBody(
        body -> guarded(() -> next.accept(body)),
        () -> reply.refuse(http.hasBodyTimedOut() ? HttpServer.bodyTimedOut() : broken.get()));
  }

  private void guarded(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | Error e) {
      reply.refuse(e);
    }
  }

  /** Reads the body if a limit or the audit trail needs it; null otherwise. */
  private byte[] inspected() {
    if (exchange.bodyLength > exchange.route.bodyBytesMax()) {
      throw Refusals.bodyTooLarge(exchange.bodyBytesMax());
    }
    exchange.wire.inspect(exchange, this::body);
    if (SessionCalls.isAudited(exchange)) {
      new SessionCalls(edge).note(exchange, body());
    }
    if (bodyRead == null) {
      if (exchange.bodyLength > exchange.bodyBytesMax()) {
        exchange.limits.moved(exchange.bodyLength);
      }
      // A large body that passes in pieces holds a piece, a thread and a connection to the broker.
      exchange.share.waitAtMost(exchange.leftMs());
      exchange.share.take(
          exchange.hasSmallBody() ? exchange.bodyLength : ProxyExchange.ONE_PIECE_BYTES_MAX);
    }
    return bodyRead;
  }

  /** The whole body, which is read at the first call. */
  private byte[] body() {
    if (bodyRead == null) {
      bodyRead = exchange.readBody();
    }
    return bodyRead;
  }
}
