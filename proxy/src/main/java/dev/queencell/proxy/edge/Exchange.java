package dev.queencell.proxy.edge;

import dev.queencell.http.Headers;
import dev.queencell.http.route.Route;
import dev.queencell.http.route.RouteClass;
import dev.queencell.http.server.HttpExchange;
import dev.queencell.proxy.body.BodyMemory;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.limit.Allowance;
import dev.queencell.proxy.limit.ReadTurns;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** One request and what is known of it by now. Confined to whoever serves it. */
final class Exchange {
  /** The largest body of a request or an answer that is not streamed. */
  static final int ONE_PIECE_BYTES_MAX = 64 * 1024;

  final HttpExchange http;
  final String method;
  final Headers headers;
  final Route route;
  final Credential credential;
  final long startedNs = System.nanoTime();

  /** The path as the client spelled it. */
  final String path;

  /** The query as the client spelled it; null for none. */
  final String sentQuery;

  /** 0 for no body, -1 for one that comes in chunks. */
  final long bodyLength;

  /** The request's share of the memory for bodies, from its admission until {@link Reply}. */
  BodyMemory.Share share;

  /** The query that the broker gets; null for none. */
  String query;

  /** Where the request holds a turn, until {@link Reply} ends it; null for none. */
  ReadTurns readTurns;

  /** For how long the request held a permit of the {@link CallGate}. */
  long brokerNs;

  /** The id of the cluster whose key was refused before its admission; null for none. */
  String refusedCluster;

  /** Null until the request is admitted. */
  Allowance limits;

  /** The URL-encoded name of the key or person; empty until the request is admitted. */
  String callerName = "";

  /** The id of the key; null for a session. */
  String keyId;

  /** Whether the broker may park the request, and for how long. */
  PopQuery waiting;

  /** Bytes of a body that was inspected. */
  long bytesIn;

  Exchange(HttpExchange http, Route route) {
    this.http = http;
    this.method = http.method();
    this.path = http.path();
    this.sentQuery = http.query();
    this.headers = http.headers();
    this.route = route;
    this.query = sentQuery;
    this.credential = Credential.of(headers, path, reads(), route.pops());
    this.waiting =
        route.waiting() == Route.Waiting.QUERY ? PopQuery.of(sentQuery) : PopQuery.AT_ONCE;
    this.bodyLength = http.announcedBytes();
  }

  ClusterView cluster() {
    return limits.cluster();
  }

  /** True for GET and HEAD. */
  boolean reads() {
    return method.equals("GET") || method.equals("HEAD");
  }

  /** True when the body has a known length and is not worth streaming. */
  boolean hasSmallBody() {
    return bodyLength >= 0 && bodyLength <= ONE_PIECE_BYTES_MAX;
  }

  /** True for a call that manages queues, groups or the cell. */
  boolean manages() {
    return route.routeClass() == RouteClass.QUEUE_ADMIN
        || route.routeClass() == RouteClass.OPERATOR;
  }

  /** Runs a step on the selector's thread after a pause. */
  void after(long pauseMs, Runnable step) {
    CompletableFuture.delayedExecutor(pauseMs, TimeUnit.MILLISECONDS, http).execute(step);
  }
}
