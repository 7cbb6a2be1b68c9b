package dev.queencell.http.server;

import dev.queencell.http.link.LinkServer;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.selector.SelectorThread;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.HttpProblem.Done;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.process.ServerHeapPlan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BinaryOperator;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches a server's requests and counts those in flight. A request from an HTTP or a
 * multiplexed connection is first offered to the non-blocking handlers ({@link AsyncRoutes}), on
 * the selector's thread. Every request that reaches Jetty gets its own virtual thread, on which
 * handlers may block.
 */
final class RequestDispatcher extends Handler.Wrapper implements LinkServer.Handler {
  private static final Logger LOG = LoggerFactory.getLogger(RequestDispatcher.class);
  private static final int POLL_INTERVAL_MS = 5;

  /** One for each selector of each proxy, and some that are about to end. */
  private static final int LINKS_MAX = 512;

  /** The threadless routes for HTTP connections; null for none. */
  private final AsyncRoutes<? super ConnectionExchange> overHttp;

  /** The threadless routes for links; null when the server offers no links. */
  private final AsyncRoutes<AsyncExchange> overLinks;

  /** Requests that may be under way over links, together with those over HTTP. */
  private final long requestsMax = ServerHeapPlan.OWN.requestsMax();

  /** The {@code x-queen-done} value of a refusal during shutdown; null leaves the header out. */
  private final Done undone;

  /** Encodes the slashes inside the names of a path. */
  final BinaryOperator<String> names;

  private final Executor virtualThreads;
  private final AtomicInteger underWay = new AtomicInteger();
  private final Set<LinkServer> links = ConcurrentHashMap.newKeySet();
  private final AtomicInteger linksPlaced = new AtomicInteger();
  private final Map<SelectorThread, FirstRequests> firstRequests = new ConcurrentHashMap<>();
  final LongAdder requestsOnThreads = new LongAdder();
  private volatile boolean stopping;

  RequestDispatcher(HttpServer.Async async, Executor virtualThreads, BinaryOperator<String> names) {
    this.names = names;
    // A server that calls others is the proxy, whose clients don't get the x-queen-done header.
    this.undone = async.client() == null ? Done.NO : null;
    this.overHttp = async.routes();
    this.overLinks = async.linked();
    this.virtualThreads = virtualThreads;
  }

  /** Makes Jetty call this on the selector's thread. */
  @Override
  public InvocationType getInvocationType() {
    return InvocationType.NON_BLOCKING;
  }

  @Override
  public boolean handle(Request asSent, Response response, Callback callback) {
    var request = RequestPath.plain(asSent, names);
    var path = request.getHttpURI().getPath();
    if (overLinks != null
        && LinkServer.isUpgradeRequest(request.getMethod(), path, request.getHeaders())) {
      // Its connection would have been upgraded if the server took another link.
      Response.writeError(request, response, callback, 503);
      return true;
    }
    underWay.incrementAndGet();
    var counted = Callback.from(callback, underWay::decrementAndGet);
    if (stopping) {
      refuse(new JettyExchange(request, new UnreadBody.Draining(request, response), counted));
    } else {
      requestsOnThreads.increment();
      virtualThreads.execute(() -> route(request, response, counted));
    }
    return true;
  }

  /** Refuses a request without processing it: the shutdown might cut it off before its response. */
  private void refuse(ConnectionExchange exchange) {
    exchange.responseHeader("Connection", "close");
    var problem = HttpProblem.unavailable("the server is stopping", "stopping", undone);
    if (overHttp == null) {
      exchange.send(problem);
    } else {
      overHttp.refuse(exchange, problem);
    }
  }

  /** Begins a request on the selector's thread; false when it is left to Jetty, untouched. */
  boolean beginDirect(DirectExchange exchange) {
    return overHttp != null && begin(overHttp, exchange, Long.MAX_VALUE);
  }

  FirstRequests firstRequests(SelectorThread selector) {
    return firstRequests.computeIfAbsent(selector, _ -> new FirstRequests(selector::later));
  }

  boolean takesLink() {
    return overLinks != null && !stopping && links.size() < LINKS_MAX;
  }

  @Override
  public boolean begin(AsyncExchange exchange) {
    return begin(overLinks, exchange, requestsMax);
  }

  private <E extends AsyncExchange> boolean begin(
      AsyncRoutes<? super E> routes, E exchange, long underWayMax) {
    underWay.incrementAndGet();
    boolean begun = false;
    try {
      begun = !stopping && underWay.get() <= underWayMax && routes.begin(exchange);
    } catch (RuntimeException e) {
      LOG.error("{} {} failed", exchange.method(), exchange.path(), e);
      exchange.send(new HttpProblem(500, "internal error", "internal"));
      return true;
    }
    if (!begun) {
      ended();
    }
    return begun;
  }

  BudgetUse requests() {
    return new BudgetUse(underWay.get(), requestsMax);
  }

  @Override
  public Runnable burst() {
    return overLinks.burst();
  }

  @Override
  public void ended() {
    underWay.decrementAndGet();
  }

  /**
   * A link carries the requests of many clients, so it goes to the selector with the fewest links.
   * Equal selectors take turns, since links that open together are not counted yet.
   */
  @Override
  public SelectorThread place(List<SelectorThread> selectors) {
    var inTurn = new ArrayList<>(selectors);
    Collections.rotate(inTurn, linksPlaced.getAndIncrement());
    return Collections.min(
        inTurn,
        Comparator.comparingLong(one -> links.stream().filter(link -> link.isOn(one)).count()));
  }

  @Override
  public void opened(LinkServer link) {
    links.add(link);
    // A link may serve requests before it is reported here, and so miss the announcement.
    if (stopping) {
      link.announceShutdown();
    }
  }

  @Override
  public void closed(LinkServer link) {
    links.remove(link);
  }

  /** Serves a request by the blocking routes, on the request's virtual thread. */
  private void route(Request sent, Response bareResponse, Callback callback) {
    Request bare = new UnreadBody.LeftToTheResponse(SentMethod.of(sent));
    var response = new UnreadBody.Draining(bare, bareResponse);
    try {
      var request = bare;
      var ended = callback;
      if (PlainBody.isNeeded(bare.getHeaders())) {
        var plain = new PlainBody(bare);
        request = plain;
        ended = Callback.from(callback, plain::close);
      }
      boolean served =
          (overHttp != null && overHttp.serve(new JettyExchange(request, response, ended)))
              || super.handle(request, response, ended);
      if (!served) {
        Response.writeError(request, response, ended, 404);
      }
    } catch (HttpProblem e) {
      new JettyExchange(sent, new UnreadBody.Draining(sent, bareResponse), callback).send(e);
    } catch (Exception e) {
      Response.writeError(bare, response, callback, e);
    }
  }

  /** Refuses new requests from now on, and announces the shutdown on every link. */
  void refuse() {
    if (!stopping) {
      stopping = true;
      links.forEach(LinkServer::announceShutdown);
    }
  }

  /** Waits until the open requests are complete or the timeout is over, then closes the links. */
  void awaitResponses(long timeoutMs) {
    long deadlineNanos = System.nanoTime() + timeoutMs * 1_000_000;
    try {
      while ((underWay.get() > 0 || links.stream().anyMatch(LinkServer::isNeeded))
          && System.nanoTime() - deadlineNanos < 0) {
        Thread.sleep(POLL_INTERVAL_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      links.forEach(LinkServer::close);
    }
  }
}
