package dev.queencell.proxy.edge;

import dev.queencell.http.server.HttpExchange;
import dev.queencell.proxy.body.BodyMemory;
import dev.queencell.proxy.body.PushScan;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.limit.ClusterUse;
import dev.queencell.proxy.route.Route;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpURI;

/** One request and what is known of it by now. Confined to whoever serves it. */
final class Exchange {
  private static final long UNKNOWN_LENGTH = -1;
  private static final long NO_BODY = 0;

  private final HttpExchange http;
  private final String method;
  private final HttpURI uri;
  private final HttpFields headers;
  private final Route route;
  private final BodyMemory.Share share;
  private final long startedNs = System.nanoTime();
  private Pass pass;
  private PopQuery fetchWait = PopQuery.AT_ONCE;
  private long bytesIn;
  private long pushItems;
  private long pushBytes;

  /**
   * @param share of the memory for bodies; whoever answers gives it back
   */
  Exchange(HttpExchange http, Route route, BodyMemory.Share share) {
    this.http = http;
    this.method = http.method();
    this.uri = http.uri();
    this.headers = http.headers();
    this.route = route;
    this.share = share;
  }

  HttpExchange http() {
    return http;
  }

  BodyMemory.Share share() {
    return share;
  }

  long startedNs() {
    return startedNs;
  }

  void admittedTo(ClusterView cluster, ClusterUse use) {
    pass = new Pass(cluster, use);
  }

  /** Null until it was admitted. */
  Pass pass() {
    return pass;
  }

  /** So many bytes of the body were read here. */
  void tookBody(long bytes) {
    bytesIn = bytes;
  }

  /** The body carries messages, for which room was taken. */
  void pushes(PushScan.Found found) {
    pushItems = found.items();
    pushBytes = found.payloadBytes();
  }

  void fetches(PopQuery wait) {
    fetchWait = wait;
  }

  /** Whether the broker may park it, and for how long. */
  PopQuery waiting() {
    return route.mayWait() ? PopQuery.of(rawQuery()) : fetchWait;
  }

  long bytesIn() {
    return bytesIn;
  }

  long pushItems() {
    return pushItems;
  }

  long pushBytes() {
    return pushBytes;
  }

  Route route() {
    return route;
  }

  ClusterView cluster() {
    return pass.cluster();
  }

  ClusterUse use() {
    return pass.use();
  }

  HttpFields headers() {
    return headers;
  }

  /** Tells the client what is left of its limits, if there are any. */
  void showLimits() {
    var left = pass == null ? null : use().rateLeft();
    if (left != null) {
      http.answerHeader("RateLimit-Policy", use().ratePolicy()).answerHeader("RateLimit", left);
    }
  }

  String method() {
    return method;
  }

  /** True for GET and HEAD. */
  boolean reads() {
    return method.equals("GET") || method.equals("HEAD");
  }

  /** As the client spelled it. */
  String rawPath() {
    return uri.getPath();
  }

  String rawPathAndQuery() {
    return uri.getPathQuery();
  }

  /** True for what programs call, as opposed to pages that people look at. */
  boolean isApi() {
    var path = rawPath();
    return path.startsWith("/api/") || path.startsWith("/streams/");
  }

  String rawQuery() {
    return uri.getQuery();
  }

  /** Length of the body: 0 for none, -1 when it comes in chunks. */
  long bodyLength() {
    if (headers().contains(HttpHeader.TRANSFER_ENCODING)) {
      return UNKNOWN_LENGTH;
    }
    long announced = headers().getLongField(HttpHeader.CONTENT_LENGTH);
    return announced < 0 ? NO_BODY : announced;
  }
}
