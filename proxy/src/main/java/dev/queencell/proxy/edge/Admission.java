package dev.queencell.proxy.edge;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Route;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.proxy.body.BodyMemory;
import dev.queencell.proxy.directory.CacheMissException;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.edge.WindowAccounts.Kind;
import dev.queencell.proxy.limit.Allowance;
import dev.queencell.proxy.limit.Allowance.Purpose;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Decides whether the proxy accepts one request, and forwards it to the broker if so. The steps:
 *
 * <ol>
 *   <li>The {@link Gatekeeper} finds the tenant's cluster (its set of queues), and checks the API
 *       key or session.
 *   <li>{@link #applyLimits} charges the request to the plan's limits, which may delay it.
 *   <li>{@link #inspected} checks the limits that depend on the body.
 *   <li>{@link #forward} hands the request to {@link Forwarding}.
 * </ol>
 *
 * <p>A step refuses by throwing, and {@link Reply} sends the error. {@link #begin} runs the steps
 * on the selector thread if none of them can block, which is true for most requests. Otherwise
 * {@link #serve} runs them on the request's own thread, which may wait for the tenant-state
 * service, for the body, for a queue's options or for a rate limit.
 *
 * <p>Not thread-safe; one instance per request.
 */
public final class Admission {
  /** The prefix of the memory share of acknowledgements, which must not wait behind pushes. */
  private static final String SETTLING = "settling ";

  private final Edge edge;
  private final ConnectionExchange http;
  private final ProxyExchange exchange;
  private final Reply reply;

  /** Follows from the route, unless the body shows that the request is a settlement. */
  private Purpose purpose;

  /** The body from when it has been read until it is forwarded; else null. */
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
    this.purpose = purposeOf(exchange.route);
    this.bodyRead = body;
  }

  /** Serves a request on the selector; false, and nothing charged, when it needs a thread. */
  public boolean begin() {
    if (!enterWithoutBlocking()) {
      return false;
    }
    edge.directRequests.increment();
    guarded(() -> {
      claimConnection();
      long delayMs = applyLimits(false);
      if (delayMs > 0) {
        exchange.after(delayMs, () -> guarded(this::inspectAndForward));
      } else {
        inspectAndForward();
      }
    });
    return true;
  }

  /** Serves any request, on a thread of its own. */
  public void serve() {
    try {
      enterAndAwaitLimits();
      var body = inspected();
      http.execute(() -> guarded(() -> forward(body)));
    } catch (RuntimeException | Error e) {
      http.execute(() -> reply.refuse(e));
    }
  }

  /** Serves a request whose response the proxy builds itself, on a thread of its own. */
  public void respond(Function<Credential, byte[]> responding) {
    try {
      enterAndAwaitLimits();
      reply.own(responding.apply(exchange.credential));
    } catch (RuntimeException | Error e) {
      http.execute(() -> reply.refuse(e));
    }
  }

  /** Authorises the request and reserves its memory; false when any step might block. */
  private boolean enterWithoutBlocking() {
    if (!exchange.hasSmallBody() || exchange.bodyLength > exchange.bodyBytesMax()) {
      return false;
    }
    ClusterView cluster;
    try {
      cluster = edge.gatekeeper.admitAtOnce(exchange);
    } catch (CacheMissException | HttpProblem e) {
      return false;
    }
    if (edge.cell.mayBlock(cluster) || exchange.credential.session() != null) {
      return false;
    }
    enter(cluster);
    boolean limitsMayBlock =
        bodyMayExempt()
            || exchange.wire.lacksTokens(exchange)
            || (byteRateApplies(false) && exchange.limits.use().bytesPauseMs() > 0);
    return !limitsMayBlock && (bodyRead != null || exchange.share.tryTake(exchange.bodyLength));
  }

  private void enterAndAwaitLimits() {
    enter(admitted());
    // Before any wait, so that a waiting connection counts against its own cluster.
    if (exchange.wire.hasClient()) {
      claimConnection();
    }
    boolean mayWaitForTokens = exchange.wire.waitForTokens(exchange);
    long delayMs = applyLimits(true);
    if (delayMs > 0) {
      Interrupts.sleep(delayMs);
    }
    exchange.limits.resume();
    if (mayWaitForTokens || (delayMs > 0 && purpose != Purpose.SETTLE)) {
      // The key may have been revoked, or the cluster suspended, during the wait.
      var _ = admitted();
    }
  }

  /**
   * Charges the request to its cluster's limits on request rate and byte rate.
   *
   * @param mayBlock false on the selector, which skips the two checks that {@link
   *     #enterWithoutBlocking} has just found to be needless
   * @return the milliseconds by which to delay the request
   */
  private long applyLimits(boolean mayBlock) {
    // People have buckets of their own, so that the cluster's programs can't lock them out.
    boolean isPerson =
        exchange.credential.session() != null
            && edge.visitors.tryCall(edge.client(http), exchange.credential.sessionHash());
    if (mayBlock && bodyMayExempt() && Inspection.onlySettles(exchange.route.operation(), body())) {
      purpose = Purpose.SETTLE;
    }
    long delayMs = isPerson || !exchange.wire.hasClient() ? 0 : takeRequestToken();
    if (mayBlock && byteRateApplies(isPerson)) {
      delayMs += exchange.limits.bytesPauseMs();
    }
    // Charged before the delay, or all large bodies that wait now would resume at the same instant.
    // A body over the bound is refused unread, or is charged when its streaming begins.
    if (exchange.bodyLength <= exchange.bodyBytesMax()) {
      exchange.limits.moved(Math.max(exchange.bytesIn, exchange.bodyLength));
    }
    return delayMs;
  }

  /** Whether the cluster is at a rate limit, which the request passes if its body only settles. */
  private boolean bodyMayExempt() {
    var use = exchange.limits.use();
    return Inspection.maySettle(exchange.route.operation())
        && exchange.hasSmallBody()
        && (use.isOutOfRequests() || use.bytesPauseMs() > 0);
  }

  private boolean byteRateApplies(boolean isPerson) {
    return purpose != Purpose.SETTLE && !(isPerson && (exchange.lists() || exchange.manages()));
  }

  private ClusterView admitted() {
    try {
      try {
        return edge.gatekeeper.admit(exchange, false);
      } catch (CacheMissException e) {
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
    return switch (purpose) {
      case SETTLE -> Kind.SETTLE;
      case PRODUCE -> Kind.PUSH;
      case CONSUME, SCRAPE, LOOKUP, OTHER -> Kind.OTHER;
    };
  }

  private boolean acknowledgesMany() {
    return exchange.bodyLength > BodyMemory.UNCOUNTED_BYTES_MAX
        && (purpose == Purpose.SETTLE || purpose == Purpose.CONSUME);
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

  private static Purpose purposeOf(Route route) {
    return switch (route.operation()) {
      case ACK, RENEWAL, EPHEMERAL_ACK -> Purpose.SETTLE;
      case POP, EPHEMERAL_POP -> route.acksAndPops() ? Purpose.SETTLE : Purpose.CONSUME;
      case PUSH, EPHEMERAL_PUSH, TRANSACTION, TIMERS_BATCH -> Purpose.PRODUCE;
      case SCRAPE -> Purpose.SCRAPE;
      case SQS_LOOKUP -> Purpose.LOOKUP;
      default -> Purpose.OTHER;
    };
  }

  private long takeRequestToken() {
    return exchange.route.acksAndPops()
        ? AckAndPop.takeRequest(exchange)
        : exchange.limits.takeRequest(purpose);
  }

  /** The last two steps on the selector, which has to read the body before it is inspected. */
  private void inspectAndForward() {
    if (purpose == Purpose.SETTLE || exchange.route.is(Operation.KV_KEY)) {
      // No limit depends on the body.
      forward(bodyRead);
    } else if (bodyRead != null) {
      forward(inspected());
    } else if (exchange.bodyLength == 0 && purpose == Purpose.CONSUME) {
      forward(ProxyExchange.NO_BODY);
    } else {
      readSmallBody(this::inspectAndForward, HttpServer::brokenBody);
    }
  }

  private void inspectAndForward(byte[] body) {
    bodyRead = body;
    exchange.bytesIn = body.length;
    forward(inspected());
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
    if (exchange.waiting.waits() && !exchange.limits.park()) {
      serveWithoutWaiting();
    }
    bodyRead = null;
    new Forwarding(exchange, reply, body).begin();
  }

  /**
   * Idle workers may hold all slots for good, so a long poll without one still gets the messages
   * that are due. If there are none, a refusal makes its client pause. A request with
   * acknowledgements needs their outcome instead, and its client's next pop has none.
   */
  private void serveWithoutWaiting() {
    exchange.waiting = PopQuery.AT_ONCE;
    exchange.wire.forbidWaiting(exchange);
    exchange.isRefusedIfEmpty = !exchange.route.acksAndPops();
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

  /** Applies the limits on the body, and returns it; null if no limit or audit had to read it. */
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
      // A streamed body holds one chunk, a thread and a connection to the broker.
      exchange.share.waitAtMost(exchange.leftMs());
      exchange.share.take(
          exchange.hasSmallBody() ? exchange.bodyLength : ProxyExchange.BUFFERED_BYTES_MAX);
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
