package dev.queencell.proxy.edge;

import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteClass;
import dev.queencell.http.Headers;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.body.BodyMemory;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.KeyView;
import dev.queencell.proxy.limit.Allowance;
import dev.queencell.proxy.limit.Deadline;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The context of one request in the proxy: its route, credential, limits, reserved memory and
 * deadline, filled in as the request is processed. Not thread-safe; used by the thread that serves
 * the request.
 */
public final class ProxyExchange implements Deadline {
  /** The largest request or response body that is not streamed. */
  static final int BUFFERED_BYTES_MAX = 64 * 1024;

  /**
   * After a wait of this length, a request is dropped if its client has closed the connection.
   * Shorter than clients' timeouts, and longer than the waits in a cell that keeps up.
   */
  public static final long LONG_WAIT_NS = TimeUnit.MILLISECONDS.toNanos(200);

  static final byte[] NO_BODY = new byte[0];

  public final Edge edge;
  public final ConnectionExchange http;
  public final Headers headers;
  final Wire wire;
  final long startedNs = System.nanoTime();

  /** An SQS call gets its route when its action has been read. */
  public Route route;

  /** An SQS call gets its credential when its signature has matched. */
  public Credential credential;

  /** 0 for no body, -1 for a chunked one. */
  public final long bodyLength;

  /** The request's share of the memory for bodies, from its admission until {@link Reply}. */
  public BodyMemory.Share share;

  /** The request's place in the window; null until its tenant is known. */
  InFlightWindow.Place place;

  /** The query that the broker gets; null for none. */
  public String query;

  /** The id of the cluster whose key was refused before its admission; null for none. */
  String refusedCluster;

  /** Null until the request is admitted. */
  public Allowance limits;

  /** The URL-encoded name of the key or person; empty until the request is admitted. */
  String callerName = "";

  /** Whether the caller is an operator's session. */
  boolean byOperator;

  /** Null for a session. */
  KeyView key;

  /** Whether the broker may park the request, and for how long. */
  public PopQuery waiting;

  /** Whether the request is a long poll that got no slot, and so gets no empty response. */
  boolean isRefusedIfEmpty;

  /** Bytes of a body that was inspected. */
  public long bytesIn;

  /** How long the client took to send a body that was read on the selector. */
  private long smallBodyMs;

  ProxyExchange(Edge edge, ConnectionExchange http, Route route) {
    this(edge, http, route, NativeWire.INSTANCE);
    this.credential = Credential.of(http, reads(), route.pops());
  }

  /** Creates the context of a request whose credential is not yet known. */
  public ProxyExchange(Edge edge, ConnectionExchange http, Route route, Wire wire) {
    edge.metrics.requestBegan();
    this.edge = edge;
    this.wire = wire;
    this.http = http;
    this.headers = http.headers();
    this.route = route;
    this.query = route.is(Operation.API_DOCUMENT) ? Route.TENANT_DOCUMENT : http.query();
    this.credential = Credential.NONE;
    this.waiting =
        route.waiting() == Route.Waiting.QUERY ? PopQuery.of(http.query()) : PopQuery.AT_ONCE;
    this.bodyLength = http.announcedBytes();
  }

  public ClusterView cluster() {
    return limits.cluster();
  }

  /** True for GET and HEAD. */
  public boolean reads() {
    return http.method().equals("GET") || http.method().equals("HEAD");
  }

  /** True when the body has a known length and is not worth streaming. */
  public boolean hasSmallBody() {
    return bodyLength >= 0 && bodyLength <= BUFFERED_BYTES_MAX;
  }

  /** The bound of a body that is held in memory here. */
  long bodyBytesMax() {
    return Math.min(route.bodyBytesMax(), edge.policy.bodyBytesMax());
  }

  /**
   * Reads the whole body on the caller's thread; a large one first waits for a place in the window.
   * The body stays in memory until the request ends.
   *
   * @throws HttpProblem 413 when it is too large, 503 when no place or memory becomes free in time,
   *     400 when it ends early, 408 when it stalls
   */
  public byte[] readBody() {
    long bytesMax = bodyBytesMax();
    if (bodyLength > bytesMax) {
      throw Refusals.bodyTooLarge(bytesMax);
    }
    if (!hasSmallBody()) {
      awaitPlace();
    }
    byte[] body;
    try {
      if (bodyLength != 0) {
        share.waitAtMost(leftMs());
      }
      body = bodyLength == 0 ? NO_BODY : edge.memory.read(http.body(), bodyLength, bytesMax, share);
    } catch (IOException e) {
      throw HttpServer.brokenBody(e);
    } finally {
      http.restoreIdleTimeout();
    }
    if (bodyLength < 0 && limits != null) {
      limits.moved(body.length);
    }
    if (body.length > bytesMax) {
      throw Refusals.bodyTooLarge(bytesMax);
    }
    if (body.length < bodyLength) {
      throw HttpServer.brokenBody();
    }
    bytesIn = body.length;
    return body;
  }

  private void awaitPlace() {
    if (!place.tryEnter(InFlightWindow.Step.TRANSFER, expectedBodyBytes())) {
      var isInTime = new CompletableFuture<Boolean>();
      place.await(leftMs(), () -> isInTime.complete(true), () -> isInTime.complete(false));
      if (!isInTime.join()) {
        throw Refusals.overloaded();
      }
    }
  }

  /** The body's length; an unknown length counts as {@link #BUFFERED_BYTES_MAX}. */
  long expectedBodyBytes() {
    return bodyLength < 0 ? BUFFERED_BYTES_MAX : bodyLength;
  }

  /**
   * Charges the body's memory and window place to a separate account until the request is admitted,
   * since its sender is not yet authenticated.
   */
  public void countAsUnverified(String clusterId) {
    share = edge.memory.share(WindowAccounts.UNVERIFIED + clusterId);
    place = edge.window.place(WindowAccounts.UNVERIFIED + clusterId, WindowAccounts.Kind.PUSH);
  }

  /** Reads a small body without blocking. */
  public void readSmallBody(Consumer<byte[]> next, Runnable broken) {
    long beforeMs = elapsedMs();
    http.readBody(
        (int) bodyLength,
        body -> {
          smallBodyMs = elapsedMs() - beforeMs;
          next.accept(body);
        },
        broken);
  }

  /** Runs a lookup at the tenant state, throttled by the client's address, until the deadline. */
  public <T> T lookUp(Supplier<T> lookup) {
    var client = edge.client(http);
    return await(() -> edge.visitors.lookUp(client, lookup));
  }

  /** True for a list, a search or a probe: a call of the scope {@code read}, or a job's lookup. */
  boolean lists() {
    return route.routeClass() == RouteClass.READ || route.is(Operation.JOB_STATE);
  }

  /** True for a call that manages queues, groups or the cell. */
  boolean manages() {
    return route.routeClass() == RouteClass.QUEUE_ADMIN
        || route.routeClass() == RouteClass.OPERATOR;
  }

  /**
   * How much longer the request may wait, for anything. The time in which its client sent the body
   * does not count.
   */
  @Override
  public long leftMs() {
    long sendingMs = smallBodyMs + (share == null ? 0 : share.readingMs());
    return Math.max(
        0, edge.policy.deadlineMs() - EdgePolicy.RESPONSE_MS_MIN + sendingMs - elapsedMs());
  }

  public long elapsedMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNs);
  }

  /** Runs a step on the selector's thread after a pause. */
  public void after(long pauseMs, Runnable step) {
    CompletableFuture.delayedExecutor(pauseMs, TimeUnit.MILLISECONDS, http).execute(step);
  }
}
