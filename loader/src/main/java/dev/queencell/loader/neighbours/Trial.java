package dev.queencell.loader.neighbours;

import dev.queencell.platform.Interrupts;
import java.io.Closeable;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;

/**
 * One run of a noisy-neighbour scenario: its tenants, its open connections, the instant at which
 * its load ends, and the statuses that the heavy tenant got. Closing the trial closes the
 * connections and deletes the tenants.
 */
final class Trial implements AutoCloseable {
  private static final long POLL_MS = 50;

  final String measuredCell;

  /** The slug of a cell to move tenants to; null when there is none. */
  final String secondCell;

  private final Endpoint controlPlane;
  private final URI proxy;
  private final List<TrialTenant> tenants = new ArrayList<>();
  private final Queue<Closeable> sockets = new ConcurrentLinkedQueue<>();
  private final Map<String, Integer> statuses = new ConcurrentSkipListMap<>();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private volatile long endNanos = System.nanoTime();

  /** Writes a request's body to a connection on which its headers were already sent. */
  interface Upload {
    void send(Socket socket) throws IOException;
  }

  Trial(Endpoint controlPlane, URI proxy, String measuredCell, String secondCell) {
    this.controlPlane = controlPlane;
    this.proxy = proxy;
    this.measuredCell = measuredCell;
    this.secondCell = secondCell;
  }

  TrialTenant tenant(String plan, String... features) {
    return tenantOn(measuredCell, plan, features);
  }

  TrialTenant tenantOn(String cell, String plan, String... features) {
    tenants.add(new TrialTenant(controlPlane, proxy, cell, plan, features));
    return tenants.getLast();
  }

  void endIn(int seconds) {
    endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
  }

  boolean isOver() {
    return System.nanoTime() - endNanos >= 0;
  }

  /** Counts a status that the heavy tenant got, or another outcome of its load. */
  void count(String outcome) {
    statuses.merge(outcome, 1, Integer::sum);
  }

  /** How often the heavy tenant got each status. */
  Map<String, Integer> statuses() {
    return Map.copyOf(statuses);
  }

  /** Records harm that the quiet tenants' small messages would not show. */
  void fail(String harm) {
    failures.add(harm);
  }

  List<String> failures() {
    return List.copyOf(failures);
  }

  /**
   * A load that repeats a call at a rate until the end, with at most {@code atOnce} calls in
   * flight.
   */
  Runnable repeat(double perSecond, int atOnce, IntFunction<Endpoint.Response> call) {
    return paced(perSecond, Integer.MAX_VALUE, atOnce, n -> call.apply(n).outcome());
  }

  /** A load that makes {@code count} concurrent calls, once. */
  Runnable together(int count, IntFunction<Endpoint.Response> call) {
    return paced(Double.MAX_VALUE, count, count, n -> call.apply(n).outcome());
  }

  /** A load that calls at a rate, until the end or the count. A call returns its outcome. */
  Runnable paced(double perSecond, int count, int atOnce, IntFunction<String> call) {
    return () -> {
      var places = new Semaphore(atOnce);
      var threads = Executors.newVirtualThreadPerTaskExecutor();
      long start = System.nanoTime();
      for (int next = 0; next < count && !isOver(); ) {
        if (Interrupts.await(() -> places.tryAcquire(POLL_MS, TimeUnit.MILLISECONDS))) {
          int number = next++;
          threads.execute(() -> {
            count(call.apply(number));
            places.release();
          });
          long due = start + (long) (next * 1e9 / perSecond);
          LockSupport.parkNanos(Math.min(due, endNanos) - System.nanoTime());
        }
      }
      threads.shutdown();
    };
  }

  /** Has the trial close a socket at its end. */
  <T extends Closeable> T keep(T socket) {
    sockets.add(socket);
    return socket;
  }

  /** Begins a request on a new connection, which stays open and unread until the trial closes. */
  String leaveOpen(Endpoint api, String method, String path, int bodyBytes, Upload upload) {
    try {
      // Closing a TLS socket would wait for a blocked upload, so the trial closes the TCP socket.
      var tcp = new Socket();
      var socket = api.begin(tcp, method, path, bodyBytes);
      sockets.add(tcp);
      upload.send(socket);
      return "left open";
    } catch (IOException e) {
      return "cut off";
    }
  }

  @Override
  public void close() throws IOException {
    endIn(0);
    for (var socket : sockets) {
      socket.close();
    }
    for (var tenant : tenants) {
      tenant.close();
    }
  }
}
