package dev.queencell.proxy.edge;

import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.route.Route;
import dev.queencell.proxy.upstream.BrokerAddress;
import dev.queencell.proxy.upstream.CellBrokers;
import dev.queencell.proxy.upstream.RequestBytes;
import dev.queencell.proxy.upstream.WaitingRoom;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * How often and how long one request is sent to its broker: until it is answered, as long as its
 * time lasts and another try can do no harm. What was not done is always sent again; what may have
 * been done, only if doing it twice is the same as doing it once.
 *
 * <p>Confined to whoever serves the request.
 */
final class Attempts {
  /** Published clients give up after 30 s: they are to hear why before. */
  private static final long ANSWER_MS_MAX = 29_000;

  private static final long ANSWER_MS_MIN = 1_000;

  /** A waiting pop is answered a little before its client's own time is over. */
  private static final long EARLY_MS_MAX = 500;

  private static final int EARLY_SHARE = 10;

  private final EdgePolicy policy;
  private final Exchange exchange;
  private final PopQuery query;
  private final String leaseId;
  private final UnaryOperator<ClusterView> newest;
  private ClusterView cluster;
  private boolean again;
  private boolean inDoubt;

  Attempts(EdgePolicy policy, Exchange exchange, UnaryOperator<ClusterView> newest) {
    this.newest = newest;
    this.cluster = exchange.cluster();
    this.policy = policy;
    this.exchange = exchange;
    this.query = exchange.waiting();
    this.leaseId = exchange.route() == Route.POP ? LeaseIds.next() : null;
  }

  /** Whether it is a pop or a fetch that waits for messages. */
  boolean waits() {
    return query.waits();
  }

  /**
   * Whether it is dropped when its client leaves while its broker is away: what is sent anew then
   * must not come twice. An acknowledgement does no harm, and spares others the wait for a lease.
   */
  boolean endsWithClient() {
    return !Harmless.isAcknowledgement(exchange);
  }

  CellBrokers cell() {
    return cluster.brokers();
  }

  /** Sends the next try to the cluster's present cell: the cluster may have moved during a wait. */
  void followCluster() {
    cluster = newest.apply(cluster);
  }

  /**
   * What the next try asks for: a pop that has waited for its broker waits no longer in all, and a
   * push says that it may have been stored.
   */
  private String pathAndQuery() {
    if (inDoubt && exchange.route() == Route.PUSH) {
      return exchange.rawPath() + "?again=true";
    }
    return again && sharesItsWait()
        ? PopQuery.withTimeout(exchange.rawPathAndQuery(), Math.max(1, leftMs(popMs())))
        : exchange.rawPathAndQuery();
  }

  /** The head of the next try, with room for a body behind it. */
  RequestBytes head(BrokerAddress to, byte[] body) {
    var head = new RequestBytes(exchange.method(), pathAndQuery(), to.host(), to.port(), body);
    ForwardedHeaders.toBroker(exchange.headers(), cluster, policy.tenantHeader(), head::header);
    if (leaseId != null) {
      head.header(ForwardedHeaders.LEASE, leaseId);
    }
    return head;
  }

  /** Every try from here on has only the rest of the request's time. */
  void repeat() {
    again = true;
  }

  /** How long the broker may take for the next try. */
  long timeoutMs() {
    if (waits()) {
      return (again && sharesItsWait() ? Math.max(0, leftMs(popMs())) : query.timeoutMs(policy))
          + policy.longPollMarginMs();
    }
    long usualMs = policy.brokerTimeoutMs();
    return again ? Math.min(usualMs, Math.max(ANSWER_MS_MIN, leftMs(ANSWER_MS_MAX))) : usualMs;
  }

  /**
   * Whether it may be sent again.
   *
   * @param trouble null for an answer that is none of these
   * @param body null when it came from the client in pieces, of which some are gone
   */
  boolean mayRepeat(Trouble trouble, byte[] body) {
    if (trouble == null || policy.brokerWaitMs() == 0) {
      return false;
    }
    return switch (trouble) {
      case UNREACHABLE, REFUSED -> true;
      case IN_DOUBT -> body != null && Harmless.isTwice(exchange, body);
      case SILENT -> false;
    };
  }

  /**
   * The request as one that waits for its broker.
   *
   * @param bytes of memory that it holds
   */
  WaitingRoom.Guest guest(Trouble trouble, long bytes, Runnable back, Runnable late) {
    repeat();
    inDoubt |= trouble == Trouble.IN_DOUBT;
    // A broker whose database is away keeps pushes on its disk.
    boolean needsOwner = exchange.route() != Route.PUSH || trouble != Trouble.UNREACHABLE;
    long waitMs = sharesItsWait() ? popMs() : policy.brokerWaitMs();
    return new WaitingRoom.Guest(
        cell(),
        exchange.cluster().id(),
        !waits(),
        bytes,
        needsOwner,
        exchange.startedNs() + TimeUnit.MILLISECONDS.toNanos(waitMs),
        back,
        late);
  }

  /**
   * All tries of a pop share one wait. The wait of a fetch is in its body, which is never changed.
   */
  private boolean sharesItsWait() {
    return waits() && exchange.route().mayWait();
  }

  private long popMs() {
    long wholeMs = query.timeoutMs(policy);
    return wholeMs - Math.min(EARLY_MS_MAX, wholeMs / EARLY_SHARE);
  }

  private long leftMs(long wholeMs) {
    return wholeMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - exchange.startedNs());
  }
}
