package dev.queencell.http.link;

import dev.queencell.http.selector.SelectorConnector;
import dev.queencell.http.selector.SelectorThread;
import dev.queencell.http.tls.Tls;
import dev.queencell.platform.Housekeeping;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * A non-blocking HTTP/1.1 client that runs on the selector threads of an {@code HttpServer}. One
 * selector sends a request and delivers its response, so a caller on that selector needs no
 * hand-off between threads. A call goes over a link (a multiplexed connection) or over a pooled
 * connection that carries one call at a time. Only the warm-up uses TLS.
 *
 * <p>Each selector has its own {@link SelectorClient}. Idle connections are watched, so a close by
 * the server is noticed at once, and are closed after a minute. When a call finds a server gone,
 * all idle connections to it are closed, since they are most likely dead too. A server can still
 * close a connection just as it is reused: an idempotent call that then gets no byte of a response
 * is retried once, on a new connection.
 *
 * <p>Calls have no timers of their own: one scan of all calls, four times a second, times out the
 * overdue ones.
 *
 * <p>Thread-safe. Attach it to one server only.
 */
public final class AsyncClient {
  record Address(String host, int port) {}

  private static final long SWEEP_INTERVAL_MS = 250;

  final AtomicInteger inUse = new AtomicInteger();
  final AtomicLong repeats = new AtomicLong();
  final Queue<Call> fresh = new ConcurrentLinkedQueue<>();

  private final Queue<Address> brokenOff = new ConcurrentLinkedQueue<>();

  /** The open calls. Confined to the sweeping thread. */
  private final List<Call> waiting = new ArrayList<>();

  private final boolean links;
  private final Tls tls;
  private volatile SelectorConnector server;
  private volatile Map<SelectorThread, SelectorClient> selectorClients = Map.of();

  /**
   * @param links whether to upgrade connections to multiplexed links
   */
  public AsyncClient(boolean links) {
    this.links = links;
    this.tls = null;
  }

  /** A client that calls a TLS listener of this process, for a warm-up; null for plain HTTP. */
  public AsyncClient(Tls ofListener) {
    this.links = false;
    this.tls = ofListener;
  }

  /** Makes this client run on the selectors of a server. */
  public void attach(SelectorConnector used) {
    server = used;
    selectorClients =
        used.selectors().stream()
            .collect(
                Collectors.toMap(one -> one, one -> new SelectorClient(used, one, links, tls)));
    used.getScheduler().schedule(this::sweep, SWEEP_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  /**
   * Prepares a call, which {@link Call#send} sends.
   *
   * @param head writes the head each time that the call is sent, so a waiting call holds no bytes
   * @param repeatable whether it may be retried once
   * @param timeoutMs how long the server may be silent
   */
  public Call call(
      String host,
      int port,
      Consumer<RequestBytes> head,
      boolean repeatable,
      long timeoutMs,
      ResponseReceiver receiver) {
    return new Call(this, new Address(host, port), head, repeatable, timeoutMs, receiver);
  }

  /** Ends the calls to a server that is known to be gone, as if their connections had broken. */
  public void breakOff(String host, int port) {
    brokenOff.add(new Address(host, port));
  }

  /** The number of open calls, each of which has or needs a connection. */
  public int connectionsInUse() {
    return inUse.get();
  }

  /** The number of idle connections in the pool. */
  public int connectionsIdle() {
    return selectorClients.values().stream()
        .mapToInt(selectorClient -> selectorClient.idle.count())
        .sum();
  }

  /** The number of calls that were retried. */
  public long repeats() {
    return repeats.get();
  }

  /** The client of a selector; for null, any one. */
  SelectorClient selectorClient(SelectorThread selector) {
    return selector == null
        ? selectorClients.values().iterator().next()
        : selectorClients.get(selector);
  }

  void closeIdle(Address address) {
    selectorClients.values().forEach(selectorClient -> selectorClient.idle.closeAll(address));
  }

  private void sweep() {
    Housekeeping.runRound("check the deadlines of calls", this::checkCalls);
    server.getScheduler().schedule(this::sweep, SWEEP_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  private void checkCalls() {
    for (var call = fresh.poll(); call != null; call = fresh.poll()) {
      waiting.add(call);
    }
    long now = System.nanoTime();
    waiting.removeIf(call -> call.checkDeadline(now));
    selectorClients.values().forEach(selectorClient -> selectorClient.idle.closeExpired(now));
    for (var gone = brokenOff.poll(); gone != null; gone = brokenOff.poll()) {
      for (var call : waiting) {
        if (call.address.equals(gone)) {
          call.failSoon(ResponseReceiver.Failure.BROKEN);
        }
      }
    }
  }
}
