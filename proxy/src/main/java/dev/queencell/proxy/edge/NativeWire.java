package dev.queencell.proxy.edge;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.route.Operation;
import dev.queencell.http.Headers;
import dev.queencell.http.link.RequestBytes;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.body.MemberCount;
import dev.queencell.proxy.body.ResponseCount;
import dev.queencell.proxy.directory.ClusterView;
import java.util.function.Supplier;

/**
 * The protocol-specific steps of serving a request ({@link Wire}) for the native HTTP API, as
 * opposed to SQS. Stateless.
 */
class NativeWire implements Wire {
  static final NativeWire INSTANCE = new NativeWire();

  @Override
  public ClusterView authorize(Gatekeeper gatekeeper, ProxyExchange exchange, boolean mayBlock) {
    return gatekeeper.check(exchange, mayBlock);
  }

  @Override
  public void inspect(ProxyExchange exchange, Supplier<byte[]> body) {
    new Inspection(exchange).check(body);
  }

  @Override
  public void limitBatch(ProxyExchange exchange) {
    long wanted = PopQuery.batch(exchange.query, exchange.route.is(Operation.EPHEMERAL_POP));
    long allowed = exchange.limits.takeBatch(wanted);
    if (allowed < wanted) {
      exchange.query = PopQuery.withBatch(exchange.query, allowed);
    }
  }

  @Override
  public void forbidWaiting(ProxyExchange exchange) {
    exchange.query = PopQuery.withoutWait(exchange.query);
  }

  @Override
  public void toBroker(ProxyExchange exchange, RequestBytes head) {
    exchange.headers.forward(ForwardedHeaders::isForBroker, head::header);
    if (exchange.route.is(Operation.TARGET_GET) && !exchange.edge.policy.targets().isOn()) {
      head.header(InternalHeader.TARGETS_OFF.field, "true");
    }
  }

  @Override
  public long brokerWaitMs(EdgePolicy policy) {
    return policy.brokerWaitMs();
  }

  @Override
  public boolean isRefusal(int status, Headers response) {
    return BrokerRefusal.isOne(status);
  }

  @Override
  public ResponseCount counter(ProxyExchange exchange, Headers response) {
    var operation = exchange.route.operation();
    return switch (operation) {
      case PUSH,
          EPHEMERAL_PUSH,
          STREAMS_CYCLE,
          TIMERS_BATCH,
          DLQ_REPLAY,
          DLQ_RETRY,
          DLQ_REPLAY_JOB ->
          new MemberCount(operation);
      case TRANSACTION -> new MemberCount(operation, exchange.limits.pushItems());
      case POP, EPHEMERAL_POP -> new MemberCount(Operation.POP);
      default -> null;
    };
  }

  @Override
  public void toClient(ProxyExchange exchange, Headers response) {
    // Shadow mode changes nothing that a client sees.
    boolean hidesLimit = exchange.limits.isShadowDenied() && !exchange.route.pops();
    exchange.http.responseHeaders(
        response,
        hidesLimit
            ? name -> ForwardedHeaders.isForClient(name) && !name.equals(PlanHeaders.LIMITED)
            : ForwardedHeaders::isForClient);
  }

  @Override
  public void sendRefusal(ProxyExchange exchange, HttpProblem problem) {
    exchange.http.send(problem);
  }

  @Override
  public void sendNothing(ProxyExchange exchange) {
    exchange.http.responseHeader("Cache-Control", "no-store").sendNothing();
  }
}
