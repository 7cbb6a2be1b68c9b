package dev.queencell.http.server;

import dev.queencell.http.Headers;
import dev.queencell.http.link.AsyncClient;
import dev.queencell.http.link.LinkServer;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.selector.SelectorConnector;
import dev.queencell.http.selector.TaskBatch;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.process.BudgetUse;
import io.javalin.Javalin;
import io.javalin.compression.CompressionStrategy;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import io.javalin.router.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BinaryOperator;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.Graceful;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP server of every service: Javalin on Jetty, tuned for small messages at high rates.
 * Responses are not compressed and have no {@code Server} header. The server's own errors have one
 * JSON format.
 *
 * <p>A request gets a virtual thread and may block, unless a non-blocking route ({@link Async})
 * takes it. {@link #close()} refuses new requests, lets running ones finish within the stop
 * timeout, then aborts the rest.
 */
public final class HttpServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HttpServer.class);

  /** Selectors and housekeeping only; requests run on virtual threads. */
  private static final int PLATFORM_THREADS_MAX = 24;

  private static final int SELECTORS_MAX = 8;

  /** How long a stop waits for connections to close, after the last response or its timeout. */
  private static final long CONNECTIONS_END_MS_MAX = 500;

  private static final long THREADS_END_MS_MAX = 1_000;

  private static final long HAND_OVER_MS = 1_200;
  private static final long HAND_OVER_POLL_MS = 20;

  /** With more new connections than this unserved, a stopping server leaves further ones alone. */
  private static final int HAND_OVER_BACKLOG_MAX = 32;

  private static final Set<String> METHODS = Set.of("GET", "POST", "PUT", "PATCH", "DELETE");

  static {
    // Without a value Jetty starts the JVM's MBean server, only to choose the padding of a queue.
    System.getProperties().putIfAbsent("org.eclipse.jetty.util.referencesPerCacheLine", "16");
  }

  private final Javalin javalin;
  private final RequestDispatcher dispatcher;
  private final long stopTimeoutMs;
  private volatile boolean isHandedOver;

  private HttpServer(Javalin javalin, RequestDispatcher dispatcher, long stopTimeoutMs) {
    this.javalin = javalin;
    this.dispatcher = dispatcher;
    this.stopTimeoutMs = stopTimeoutMs;
  }

  /**
   * The non-blocking parts of a server, which run on its selector threads instead of a thread per
   * request.
   *
   * @param routes the non-blocking routes for HTTP; null for none
   * @param linked the same for requests over links, see {@link LinkServer}; null to accept no links
   * @param client the HTTP client that shares this server's selectors; null for none
   */
  public record Async(
      AsyncRoutes<? super ConnectionExchange> routes,
      AsyncRoutes<AsyncExchange> linked,
      AsyncClient client) {
    /** Every request takes a thread. */
    public static final Async NONE = new Async(null, null, null);

    /**
     * A selector that only hands requests to threads has little to do. Those that serve requests
     * get one more than half of the processors.
     */
    private int selectors() {
      int wanted = Runtime.getRuntime().availableProcessors() / 2 + 1;
      return routes == null ? 1 : Math.min(wanted, SELECTORS_MAX);
    }
  }

  /** Starts a plain server whose requests all take a thread; port 0 takes a free one. */
  public static HttpServer start(
      String host, int port, long stopTimeoutMs, Consumer<RoutesConfig> routes) {
    return start(Listener.on(host, port), stopTimeoutMs, routes, Async.NONE);
  }

  /**
   * Starts serving on a port, which the server closes at its end.
   *
   * @param stopTimeoutMs how long {@link #close()} waits for running requests
   */
  public static HttpServer start(
      Listener listener, long stopTimeoutMs, Consumer<RoutesConfig> routes, Async async) {
    return start(listener, stopTimeoutMs, routes, async, (_, path) -> path);
  }

  /**
   * The same for a service whose paths hold names with slashes.
   *
   * @param names takes a method and a path, and returns the path with those slashes encoded
   */
  public static HttpServer start(
      Listener listener,
      long stopTimeoutMs,
      Consumer<RoutesConfig> routes,
      Async async,
      BinaryOperator<String> names) {
    var virtualThreads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("http-", 0).factory());
    var dispatcher = new RequestDispatcher(async, virtualThreads, names);
    var javalin =
        Javalin.create(config -> {
          config.startup.showJavalinBanner = false;
          config.http.compressionStrategy = CompressionStrategy.NONE;
          // Bodies are capped where they are read, see body().
          config.http.maxRequestSize = Long.MAX_VALUE;
          config.router.treatMultipleSlashesAsSingleSlash = false;
          config.router.ignoreTrailingSlashes = false;
          config.jetty.threadPool = threadPool(virtualThreads);
          config.jetty.modifyServer(server -> {
            // See endConnections().
            server.setStopTimeout(0);
            server.setErrorHandler(HttpServer::writeJettyError);
            server.setHandler(dispatcher);
          });
          config.jetty.addConnector((server, ignored) ->
              listener.connector(server, async.selectors(), dispatcher, async.client));
          config.routes.exception(HttpProblem.class, HttpServer::write);
          // Jetty throws this at the reader of a malformed chunk.
          config.routes.exception(
              HttpException.RuntimeException.class, (e, ctx) -> write(brokenBody(), ctx));
          config.routes.exception(Exception.class, HttpServer::writeUnexpected);
          routes.accept(config.routes);
        });
    registerHeads(javalin);
    try {
      javalin.start();
    } catch (RuntimeException e) {
      throw new IllegalStateException("can't serve: " + rootMessage(e), e);
    }
    return new HttpServer(javalin, dispatcher, stopTimeoutMs);
  }

  /**
   * Batches the responses of {@link AsyncRoutes} that a task sends: they are handed to their
   * selectors at the task's end, which wakes each selector once.
   */
  public static void together(Runnable responding) {
    TaskBatch.together(responding);
  }

  /** The port that is listened on. */
  public int port() {
    return javalin.port();
  }

  /** The open connections; one beyond the capacity waits until another one ends. */
  public BudgetUse connections() {
    var connector = javalin.jettyServer().server().getConnectors()[0];
    var limit = connector.getBean(NetworkConnectionLimit.class);
    return new BudgetUse(limit.getNetworkConnectionCount(), limit.getMaxNetworkConnectionCount());
  }

  /** The requests under way; beyond the capacity, links carry no further ones. */
  public BudgetUse requests() {
    return dispatcher.requests();
  }

  /** How many requests have been given a thread of their own. */
  public long requestsOnThreads() {
    return dispatcher.requestsOnThreads.sum();
  }

  /** A registered route: its HTTP method and its path pattern, with parameters in braces. */
  public record Route(String method, String path) {}

  /**
   * Registers each GET handler for HEAD too; the server leaves the body out. A route whose GET
   * changes something has a HEAD of its own.
   */
  private static void registerHeads(Javalin javalin) {
    var router = javalin.unsafe.internalRouter;
    var endpoints = router.allHttpHandlers().stream().map(parsed -> parsed.endpoint).toList();
    var own = new HashSet<String>();
    for (var endpoint : endpoints) {
      if (endpoint.method.equals(HandlerType.HEAD)) {
        own.add(endpoint.path);
      }
    }
    for (var endpoint : endpoints) {
      if (endpoint.method.equals(HandlerType.GET) && !own.contains(endpoint.path)) {
        router.addHttpEndpoint(new Endpoint(HandlerType.HEAD, endpoint.path, endpoint.handler));
      }
    }
  }

  /** The routes in the order in which they are tried, without filters and HEAD. */
  public List<Route> routes() {
    return javalin.unsafe.internalRouter.allHttpHandlers().stream()
        .map(parsed -> new Route(parsed.endpoint.method.name(), parsed.endpoint.path))
        .filter(route -> METHODS.contains(route.method()))
        .toList();
  }

  /**
   * Begins a stop that no client notices, if the next process inherits the listening socket. For a
   * second every response closes its connection, so that busy clients keep none. From then on new
   * connections wait for the next process, and those that were just accepted get another second to
   * send their request. {@link #drain} then refuses no request.
   *
   * <p>Accepting ends sooner if new connections pile up. A TLS handshake for each request of so
   * many clients would only delay the next process.
   */
  public void handOver() {
    var connector = connector();
    if (!connector.isListenerShared()) {
      return;
    }
    isHandedOver = true;
    connector.endKeepAlive();
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(HAND_OVER_MS);
    BooleanSupplier mayBeBusy = () -> connector.hasClients() && System.nanoTime() - endNanos < 0;
    try {
      waitWhile(
          () ->
              mayBeBusy.getAsBoolean()
                  && connector.clientsWithoutRequest() <= HAND_OVER_BACKLOG_MAX,
          HAND_OVER_MS);
      connector.handOver();
      waitWhile(
          () -> mayBeBusy.getAsBoolean() || connector.clientsWithoutRequest() > 0, HAND_OVER_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void waitWhile(BooleanSupplier condition, long waitMsMax) {
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMsMax);
    while (condition.getAsBoolean() && System.nanoTime() - endNanos < 0) {
      if (!Interrupts.sleep(HAND_OVER_POLL_MS)) {
        return;
      }
    }
  }

  /** A request of this process to its own handlers, which the caller then passes to one. */
  public LocalExchange local(String method, String path, String query, byte[] body) {
    return new LocalExchange(connector().selectors().getFirst(), method, path, query, body);
  }

  SelectorConnector connector() {
    return (SelectorConnector) javalin.jettyServer().server().getConnectors()[0];
  }

  /** Refuses new requests with 503 {@code stopping}; those that were begun are completed. */
  public void refuse() {
    dispatcher.refuse();
  }

  /**
   * Waits until no request is running and none can begin. After a hand-over that means closing each
   * connection between two requests; otherwise new requests are refused. Connections to other
   * servers stay open.
   */
  public void drain(long timeoutMs) {
    if (isHandedOver) {
      waitWhile(() -> !drainClients(), timeoutMs);
    } else {
      refuse();
      waitWhile(() -> requests().used() > 0, timeoutMs);
    }
  }

  private boolean drainClients() {
    boolean areDrained = true;
    for (var client : connector().clients().toList()) {
      if (client instanceof ServerConnection connection) {
        areDrained &= connection.drain();
      }
    }
    return areDrained;
  }

  @Override
  public void close() {
    // Jetty's shutdown also ends the connections to other servers, so no request may begin in it.
    refuse();
    dispatcher.awaitResponses(stopTimeoutMs);
    endConnections();
    javalin.stop();
  }

  /**
   * Gives the last responses time to leave. With a stop timeout Jetty would wait in the same way,
   * but Javalin would log each connection that outlasts it as an error.
   */
  private void endConnections() {
    try {
      Graceful.shutdown(javalin.jettyServer().server())
          .get(CONNECTIONS_END_MS_MAX, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.info("shutdown closes the connections that are still open");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * The whole request body.
   *
   * @throws HttpProblem 413 as soon as it is known to exceed {@code maxBytes}
   */
  public static byte[] body(Context ctx, long maxBytes) {
    long announced = ctx.req().getContentLengthLong();
    if (announced > maxBytes) {
      throw tooLarge(maxBytes);
    }
    try {
      var in = ctx.req().getInputStream();
      if (announced >= 0) {
        return in.readNBytes((int) announced);
      }
      var body = in.readNBytes((int) Math.min(maxBytes + 1, Integer.MAX_VALUE - 8));
      if (body.length > maxBytes) {
        throw tooLarge(maxBytes);
      }
      return body;
    } catch (IOException e) {
      throw brokenBody(e);
    }
  }

  /** The refusal of a body whose connection ended inside it. */
  public static HttpProblem brokenBody() {
    return HttpProblem.badRequest("bad body: the connection closed before the body was complete");
  }

  /** The refusal of a body that stalled, or came too slowly. */
  public static HttpProblem bodyTimedOut() {
    return new HttpProblem(
        408, "bad body: it timed out; the upload stalled or was too slow", "request_timeout");
  }

  static boolean isTimeout(Throwable failure) {
    return failure instanceof TimeoutException || failure instanceof SocketTimeoutException;
  }

  /** The refusal of a body that could not be read to its end. */
  public static HttpProblem brokenBody(IOException failure) {
    for (Throwable e = failure; e != null; e = e.getCause()) {
      if (isTimeout(e)) {
        return bodyTimedOut();
      }
      if (e instanceof PlainBody.UndecodableException) {
        return HttpProblem.badRequest("bad body: " + e.getMessage());
      }
    }
    return brokenBody();
  }

  /** Ends the connection of a request, whatever is on its way; may be called on any thread. */
  public static void cut(Context ctx) {
    jettyRequest(ctx).getConnectionMetaData().getConnection().getEndPoint().close();
  }

  /** All header fields of a request. */
  public static Headers headers(Context ctx) {
    return new Headers(jettyRequest(ctx).getHeaders());
  }

  /** The address at the other end of a request's connection; null when it is not known. */
  public static InetAddress peer(Context ctx) {
    return JettyBridge.of(jettyRequest(ctx)).connection.peer;
  }

  /**
   * Makes the response that a route is about to write fail if the client reads nothing for a while,
   * so that its memory is freed. A slow client is not cut off, since each byte that it reads
   * restarts the timeout.
   */
  public static void watchResponse(Context ctx, long stallMsMax) {
    JettyBridge.of(jettyRequest(ctx)).connection.shortenIdleTimeout(stallMsMax);
  }

  private static ServletContextRequest jettyRequest(Context ctx) {
    return ServletContextRequest.getServletContextRequest(ctx.req());
  }

  /** Sends another server's response. The servlet API would respell its {@code Content-Type}. */
  public static void relay(
      Context ctx, int status, List<Map.Entry<String, String>> headers, byte[] body)
      throws IOException {
    var response = jettyRequest(ctx).getServletContextResponse();
    response.setStatus(status);
    response.getHeaders().remove(HttpHeader.CONTENT_TYPE);
    headers.forEach(header -> response.getHeaders().add(header.getKey(), header.getValue()));
    if (body.length > 0) {
      ctx.res().setContentLength(body.length);
      ctx.res().getOutputStream().write(body);
    }
  }

  /** Sends JSON bytes as they are; the length is known, so that one write carries the response. */
  public static void json(Context ctx, int status, byte[] body) throws IOException {
    var response = ctx.res();
    response.setStatus(status);
    response.setContentType("application/json");
    response.setContentLength(body.length);
    response.getOutputStream().write(body);
  }

  public static HttpProblem tooLarge(long maxBytes) {
    return new HttpProblem(413, "body is larger than " + maxBytes + " bytes", "payload_too_large");
  }

  /** Responds with a refusal; for exception handlers, since all other code throws it. */
  public static void write(HttpProblem problem, Context ctx) {
    problem.headers(ctx.res()::setHeader);
    try {
      json(ctx, problem.status(), problem.body());
    } catch (IOException e) {
      LOG.debug("client disconnected before the response: {}", e.toString());
    }
  }

  private static void writeUnexpected(Exception e, Context ctx) {
    LOG.error("{} {} failed", ctx.method(), ctx.path(), e);
    write(new HttpProblem(500, "internal error", "internal"), ctx);
  }

  private static boolean writeJettyError(Request request, Response response, Callback callback) {
    int status = response.getStatus();
    var problem = new HttpProblem(status, jettyErrorText(status), "bad_request");
    response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/json");
    // Jetty takes a request line that it can't parse for HTTP/1.0, and would close unannounced.
    response.getHeaders().put(HttpHeader.CONNECTION, "close");
    response.write(true, ByteBuffer.wrap(problem.body()), callback);
    return true;
  }

  private static String jettyErrorText(int status) {
    var limit =
        "the request line and headers together may have at most %d bytes"
            .formatted(Listener.REQUEST_HEADER_BYTES_MAX);
    return switch (status) {
      case 414 -> "the URL is too long; " + limit;
      case 417 -> "the Expect header supports only 100-continue";
      case 431 -> "the headers are too large; " + limit;
      default -> "bad request";
    };
  }

  private static QueuedThreadPool threadPool(Executor virtualThreads) {
    var pool = new QueuedThreadPool(PLATFORM_THREADS_MAX);
    pool.setVirtualThreadsExecutor(virtualThreads);
    pool.setName("jetty");
    pool.setStopTimeout(THREADS_END_MS_MAX);
    return pool;
  }

  static String rootMessage(Throwable e) {
    var root = e;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root.getMessage() == null ? root.toString() : root.getMessage();
  }
}
