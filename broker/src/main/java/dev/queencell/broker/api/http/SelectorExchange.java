package dev.queencell.broker.api.http;

import dev.queencell.api.route.Route;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.selector.MessageCount;
import dev.queencell.http.server.HttpServer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A request and its response ({@link BrokerExchange}) that are served on a selector (event loop)
 * thread and must never block. The request arrives over HTTP, or over the connection on which the
 * proxy multiplexes many requests.
 */
public final class SelectorExchange extends BrokerExchange {
  /** The most bytes that a request parses or writes here; more would stall other connections. */
  public static final long BODY_BYTES_MAX = 256 * 1024;

  private static final long BUDGET_RETRY_MS = 50;

  private final AsyncExchange request;
  private final BodyBudget bodies;
  private final Refusals refusals;

  public SelectorExchange(AsyncExchange request, BodyBudget bodies, Refusals refusals) {
    this.request = request;
    this.bodies = bodies;
    this.refusals = refusals;
  }

  /** Whether the body's length is known, and small enough for the selector. */
  public boolean bodyFits(long routeBytesMax) {
    long bytes = request.bodyBytes();
    return bodies.takes(bytes) && bytes <= Math.min(routeBytesMax, BODY_BYTES_MAX);
  }

  /** Takes the body's share of the budget; false when that would have to wait. */
  public boolean tryReserveBody() {
    share = bodies.tryTake(request, request.bodyBytes());
    return share != null;
  }

  /** Serves a request with a body; returns false, reserving nothing, if the body needs a thread. */
  public boolean tryServe(Route row, Consumer<BrokerExchange> route) {
    boolean begins = bodyFits(row.bodyBytesMax()) && tryReserveBody();
    if (begins) {
      serve(route);
    }
    return begins;
  }

  @Override
  public boolean hasThread() {
    return false;
  }

  @Override
  public void serve(Consumer<BrokerExchange> route) {
    try {
      route.accept(this);
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  @Override
  public void readBody(Consumer<byte[]> step, Consumer<RuntimeException> failed) {
    readBody(step, failed, BodyBudget.WAIT_MS_MAX);
  }

  /** A request that has begun can't move to a thread, so it retries until it gets its share. */
  private void readBody(Consumer<byte[]> step, Consumer<RuntimeException> failed, long waitMs) {
    if (share != null || tryReserveBody()) {
      request.readBody(
          (int) request.bodyBytes(),
          body -> {
            try {
              step.accept(body);
            } catch (RuntimeException e) {
              failed.accept(e);
            }
          },
          () -> failed.accept(HttpServer.brokenBody()));
    } else if (waitMs > 0) {
      CompletableFuture.delayedExecutor(BUDGET_RETRY_MS, TimeUnit.MILLISECONDS, this)
          .execute(() -> readBody(step, failed, waitMs - BUDGET_RETRY_MS));
    } else {
      failed.accept(BodyBudget.usedUp());
    }
  }

  @Override
  public void execute(Runnable task) {
    request.execute(task);
  }

  @Override
  public String header(String name) {
    return request.header(name);
  }

  @Override
  public List<String> headerValues(String name) {
    return request.headerValues(name);
  }

  @Override
  boolean repeats(String name) {
    return request.repeats(name);
  }

  @Override
  public String query() {
    return request.query();
  }

  @Override
  public String subject() {
    return request.subject();
  }

  @Override
  String address() {
    return request.peer() == null ? null : request.peer().getHostAddress();
  }

  @Override
  ClientWatch watch(Runnable onGone) {
    return request.watch(onGone);
  }

  /** The selector notifies the watch as soon as it reads a disconnect. */
  @Override
  public boolean hasClientEnded() {
    return false;
  }

  @Override
  public void responseHeader(String name, String value) {
    request.responseHeader(name, value);
  }

  @Override
  public void responseCount(MessageCount count) {
    request.responseCount(count);
  }

  @Override
  void write(int status, byte[] body, int length, Runnable onFailed) {
    if (length > TenantShares.SMALL_BYTES) {
      request.watchResponse(Shares.STALL_MS_MAX, this::end);
    } else {
      end();
    }
    request.send(status, body, length, onFailed);
  }

  @Override
  public void sendNothing() {
    end();
    request.sendNothing();
  }

  @Override
  public void fail(RuntimeException failure) {
    end();
    refusals.send(request, failure);
  }
}
