package dev.queencell.proxy.features.sqs;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.route.RouteClass;
import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsException;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.http.Headers;
import dev.queencell.http.Status;
import dev.queencell.http.link.RequestBytes;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Numbers;
import dev.queencell.proxy.body.Messages;
import dev.queencell.proxy.body.ResponseCount;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.KeyView;
import dev.queencell.proxy.edge.Edge;
import dev.queencell.proxy.edge.EdgePolicy;
import dev.queencell.proxy.edge.Gatekeeper;
import dev.queencell.proxy.edge.HostName;
import dev.queencell.proxy.edge.PopQuery;
import dev.queencell.proxy.edge.ProxyExchange;
import dev.queencell.proxy.edge.Refusals;
import dev.queencell.proxy.edge.Wire;
import dev.queencell.proxy.limit.Denial;
import dev.queencell.proxy.meter.UsageClass;
import dev.queencell.proxy.route.Scope;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * The protocol-specific steps of serving one SQS call in the proxy. The client's body is forwarded
 * to the broker, with the signer's identity and the plan's limits in {@link SqsHeaders}; the
 * response's headers carry the counts to meter.
 *
 * <p>A receive is never refused for a temporary cause, such as a rate limit or an unavailable
 * broker, because after one refusal a Celery worker stops consuming for good. It is held and then
 * given an empty response instead ({@link HeldReceive}).
 *
 * <p>Not thread-safe; one instance per request.
 */
final class SqsWire implements Wire {
  private static final List<String> CLIENT_HEADERS =
      List.of("Content-Type", SqsHeaders.TARGET, SqsHeaders.TRACE_ID);

  /** How long a call other than a receive waits for the tokens of a rate limit. */
  private static final long TOKEN_WAIT_MS_MAX = 5_000;

  /**
   * Hosts of AWS and of its emulators begin with a service, a region or an emulator's name. Any
   * tenant's program may use such a host, so in an SQS call it names no cluster.
   */
  private static final Pattern USUAL_LABEL =
      Pattern.compile(
          "sqs|sqs-fips|sts|queue|localhost|localstack|elasticmq|goaws|moto"
              + "|[a-z]{2}(-gov)?-[a-z]+-[0-9]");

  private final Edge edge;
  private final AtomicInteger heldReceives;
  private final SqsProtocol protocol;

  // Null until the signature has matched.
  private Signature signature;
  private KeyView key;
  private String origin;

  /** Null until the action has been read. */
  private SqsCall call;

  private long batchMax;

  SqsWire(Edge edge, AtomicInteger heldReceives, SqsProtocol protocol) {
    this.heldReceives = heldReceives;
    this.edge = edge;
    this.protocol = protocol;
  }

  void signed(ConnectionExchange http, Signature matched, KeyView signer) {
    unsigned(http);
    signature = matched;
    key = signer;
  }

  /** Takes a call that a session makes. */
  void unsigned(ConnectionExchange http) {
    origin = edge.policy.trustedProxies().schemeOf(http) + "://" + http.header("Host");
  }

  /** The cluster of a signed call is always its key's. The key must still have the same secret. */
  @Override
  public ClusterView authorize(Gatekeeper gatekeeper, ProxyExchange exchange, boolean mayBlock) {
    if (signature == null) {
      return gatekeeper.check(exchange, mayBlock);
    }
    var live =
        edge.directory
            .keyByHash(exchange.credential.keyHash(), mayBlock)
            .filter(current -> key.sqsSecret().equals(current.sqsSecret()))
            .orElseThrow(SqsErrors::unknownPair);
    var cluster = gatekeeper.clusterOf(exchange, live, mayBlock);
    if (namesOtherCluster(HostName.whole(exchange.headers.get("Host")), cluster, mayBlock)) {
      throw new HttpProblem(
          403, "the host name and the API key belong to different clusters", "forbidden");
    }
    // A call of STS has no action of SQS.
    boolean creates = action() != null && action().access() == SqsAction.Access.WRITE;
    var needed = creates ? RouteClass.GATED_READ : exchange.route.routeClass();
    gatekeeper.checkKey(live, cluster, exchange.route, needed);
    if (creates && live.scopes().stream().allMatch(Scope.READ::equals)) {
      throw Refusals.missingScope("the scope produce, consume or admin");
    }
    return cluster;
  }

  private boolean namesOtherCluster(String host, ClusterView own, boolean mayBlock) {
    boolean isShared = HostName.isAddress(host) || edge.policy.sharedHosts().contains(host);
    var label = isShared ? null : HostName.label(host);
    return label != null
        && !label.equals(own.slug())
        && !USUAL_LABEL.matcher(label).matches()
        && edge.directory.clusterBySlug(label, mayBlock).isPresent();
  }

  /**
   * Reads the action, and gives the exchange its route.
   *
   * @throws SqsException when the request names no action of SQS
   */
  void read(ProxyExchange exchange, byte[] body) {
    call =
        protocol == SqsProtocol.JSON
            ? SqsCall.ofJson(exchange.headers.get(SqsHeaders.TARGET), body)
            : SqsCall.ofQuery(exchange.http.query(), body);
    batchMax = call.messages();
    exchange.route = SqsRoutes.of(call.action());
    exchange.query = SqsCall.withoutSignature(exchange.http.query());
  }

  /** The call's action; null until it has been read. */
  private SqsAction action() {
    return call == null ? null : call.action();
  }

  @Override
  public boolean lacksTokens(ProxyExchange exchange) {
    var use = exchange.limits.use();
    return edge.enforcement.isOn()
        && !action().settles()
        && (use.isOutOfRequests() || (action().sends() && use.isOutOfMessages(call.messages())));
  }

  /** Deletes pass without any token. */
  @Override
  public boolean waitForTokens(ProxyExchange exchange) {
    if (call == null || !action().settles()) {
      long waitMs = receives() ? HeldReceive.holdMs(call) : TOKEN_WAIT_MS_MAX;
      boolean endsWithClient = receives() || (call != null && action().sends());
      exchange.limits.waitForTokens(new SqsTokenWait(exchange, waitMs, endsWithClient));
    }
    return true;
  }

  /** Takes tokens for the messages of a send, and decides whether a receive may wait. */
  @Override
  public void inspect(ProxyExchange exchange, Supplier<byte[]> body) {
    var limits = exchange.limits;
    if (call.action().sends()) {
      // The broker checks the size of each message.
      var messages = new Messages(call.messages(), 0, 0);
      limits.checkSizes(messages, true);
      limits.admit(messages);
    } else if (call.waitSeconds() > 0) {
      exchange.waiting = new PopQuery(true, TimeUnit.SECONDS.toMillis(call.waitSeconds()));
    } else if (call.waitSeconds() == SqsCall.QUEUES_WAIT
        && (limits.use().mayPark() || !edge.enforcement.isOn())) {
      // Most queues have no default wait, so a receive that gets no slot becomes a short poll.
      exchange.waiting = new PopQuery(true, TimeUnit.SECONDS.toMillis(SqsCall.WAIT_SECONDS_MAX));
    }
  }

  @Override
  public void limitBatch(ProxyExchange exchange) {
    batchMax = exchange.limits.takeBatch(call.messages());
  }

  @Override
  public void toBroker(ProxyExchange exchange, RequestBytes head) {
    for (var name : CLIENT_HEADERS) {
      var value = exchange.headers.get(name);
      if (value != null) {
        head.header(name, value);
      }
    }
    head.header(SqsHeaders.ACTION, call.action().wireName());
    head.header(SqsHeaders.ORIGIN, origin);
    if (signature != null) {
      head.header(SqsHeaders.REGION, signature.region());
    }
    if (receives()) {
      // All attempts share one wait, and the receive's delays count too.
      long leftMs = exchange.waiting.timeoutMs(edge.policy) - exchange.elapsedMs();
      head.header(SqsHeaders.WAIT_MS_MAX, Math.max(0, leftMs));
      head.header(SqsHeaders.BATCH_MAX, batchMax);
    } else if (!call.action().settles()) {
      if (signature != null) {
        head.header(SqsHeaders.SENDER, signature.accessKeyId());
      }
      edge.writeLimits(exchange.cluster(), InternalHeader.Use.SQS_LIMIT, head);
    }
  }

  @Override
  public long brokerWaitMs(EdgePolicy policy) {
    return receives() ? HeldReceive.holdMs(call) : policy.brokerWaitMs();
  }

  /** True for an error in the native format, and for a receive's server error. */
  @Override
  public boolean isRefusal(int status, Headers response) {
    return !Status.isSuccess(status)
        && (!response.contains(SqsHeaders.REQUEST_ID)
            || response.contains(HttpProblem.DONE_HEADER)
            || (receives() && !Status.isClientError(status)));
  }

  @Override
  public ResponseCount counter(ProxyExchange exchange, Headers response) {
    return call.action().sends() || receives()
        ? new ResponseCount.Stated(messages(response))
        : null;
  }

  @Override
  public void toClient(ProxyExchange exchange, Headers response) {
    if (call.action() == SqsAction.START_MESSAGE_MOVE_TASK && messages(response) > 0) {
      meter(exchange, UsageClass.PUSH, 0, messages(response));
    }
    var limit = response.get(SqsHeaders.LIMIT);
    if (limit != null) {
      var refused =
          switch (limit) {
            case "queues" -> UsageClass.REFUSED_QUEUES;
            case "storage" -> UsageClass.REFUSED_STORAGE;
            default -> UsageClass.REFUSED_MESSAGE_GROUPS;
          };
      if (refused == UsageClass.REFUSED_STORAGE) {
        // Receives need the same tokens, and only they can free storage.
        exchange.limits.refusedByBroker(Denial.Reason.STORAGE);
      } else {
        edge.notes.blocked(exchange.cluster(), limit);
      }
      meter(exchange, refused, 1, 0);
    }
    exchange.http.responseHeaders(
        response, name -> name.startsWith("x-amzn-") || name.equals("content-length"));
    exchange.http.responseHeader("Content-Type", protocol.contentType());
    if (exchange.reads()) {
      exchange.http.responseHeader("Cache-Control", "no-store");
    }
  }

  @Override
  public void sendRefusal(ProxyExchange exchange, HttpProblem problem) {
    var refusal = SqsErrors.of(problem, action());
    if (receives() && !refusal.error().isSenderFault()) {
      sendNothing(exchange);
    } else {
      refusal.send(exchange.http, protocol);
    }
  }

  @Override
  public void sendNothing(ProxyExchange exchange) {
    new HeldReceive(exchange, heldReceives, protocol).hold(call);
  }

  private boolean receives() {
    return action() == SqsAction.RECEIVE_MESSAGE;
  }

  private void meter(ProxyExchange exchange, UsageClass usage, long requests, long messages) {
    edge.meter.add(exchange.limits.use().clusterUuid(), usage, requests, messages, 0, 0);
  }

  private static long messages(Headers response) {
    var count = response.get(SqsHeaders.MESSAGES);
    return count == null ? 0 : Numbers.parse(count, 0, Long.MAX_VALUE).orElse(0);
  }
}
