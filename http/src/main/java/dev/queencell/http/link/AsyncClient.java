package dev.queencell.http.link;

import dev.queencell.http.selector.SelectorConnector;
import dev.queencell.http.selector.SelectorThread;
import dev.queencell.http.tls.Tls;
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
 * Calls other servers on the threads of an {@code HttpServer}: a request goes out on the thread
 * that asks for it, and its answer is handed on by the selector's thread that read it, so that
 * nothing is handed from thread to thread and nothing waits. HTTP/1.1 in the plain, one call at a
 * time on a connection, the one that was used last first.
 *
 * <p>Each selector has a {@link SelectorClient} of its own. An idle connection is watched, so that
 * one that its server closes is known at once; one that was idle for a minute is closed. When a
 * call finds a server gone, all idle connections to it are closed, since they are most likely dead
 * too. What is left is the instant in which a server closes a connection that is just being used: a
 * call that may be repeated and whose used connection ended without a byte of an answer is sent
 * once more, on a new one.
 *
 * <p>No call has a timer of its own: one sweep, four times a second, times out the overdue calls.
 *
 * <p>Thread-safe. Give it to one server.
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
   * @param links whether servers are asked for links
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
   * @param repeatable whether it may be sent once more
   * @param timeoutMs how long the other side may be silent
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

  /** Calls that were sent once more. */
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
    try {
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
    } finally {
      server.getScheduler().schedule(this::sweep, SWEEP_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }
  }
}
