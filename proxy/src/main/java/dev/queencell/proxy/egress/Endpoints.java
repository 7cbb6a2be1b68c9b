package dev.queencell.proxy.egress;

import dev.queencell.http.Status;
import dev.queencell.platform.Housekeeping;
import dev.queencell.proxy.egress.EgressProxyFailures.EgressProxyException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.io.entity.EntityTemplate;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;

/**
 * POSTs to tenants' endpoints. A call connects to the very address that it has checked, follows no
 * redirect, keeps no cookie and is never repeated. One deadline covers the lookup, the connection,
 * sending and reading; all but the reading may take at most 30 s of it.
 *
 * <p>Thread-safe; call it on virtual threads. The caller bounds the number of calls.
 */
public final class Endpoints implements AutoCloseable {
  /** A request's body. */
  public interface Body {
    /** A body of constant text. */
    static Body of(String text) {
      var bytes = text.getBytes(StandardCharsets.UTF_8);
      return new Body() {
        @Override
        public int length() {
          return bytes.length;
        }

        @Override
        public void writeTo(OutputStream out) throws IOException {
          out.write(bytes);
        }
      };
    }

    int length();

    void writeTo(OutputStream out) throws IOException;

    /** The bytes are no longer needed, though the call goes on. */
    default void sent() {}
  }

  /** A call, for the tenant whose turns and connections it uses. */
  public record Request(
      String tenant, URI url, Map<String, String> headers, Body body, long timeoutMs) {
    @Override
    public String toString() {
      return "POST to " + url.getHost();
    }
  }

  /** How a call has ended. No text has the URL's path or query. */
  public sealed interface Result {}

  /** The endpoint was not tried, because too many new connections wait, or the proxy stops. */
  public record Untried() implements Result {}

  /**
   * The proxy stops, and has closed the call. The endpoint may have got the request.
   *
   * @param leftMs what was left of the call's time limit
   */
  public record Cut(long leftMs) implements Result {}

  /** Nothing of the request was sent. */
  public record Unsent(String reason) implements Result {}

  /** The endpoint may have got the request, and has not responded in time. */
  public record Unanswered(String reason) implements Result {}

  /** The connection has ended early, as that of a TCP balancer does when its server is down. */
  public record Dropped(String reason) implements Result {}

  /** The endpoint has responded. */
  public record Response(HttpResponse head, byte[] body) implements Result {
    public int status() {
      return head.getCode();
    }

    /** The first value of a header; null for none. */
    public String header(String name) {
      var header = head.getFirstHeader(name);
      return header == null ? null : header.getValue();
    }

    /** The first 4 KiB of the body. */
    public String text() {
      return new String(body, StandardCharsets.UTF_8);
    }
  }

  /** After this time the host's next address is tried. */
  private static final int CONNECT_MS_MAX = 10_000;

  /** A payload takes shared memory until it is sent. */
  private static final long SEND_MS_MAX = 30_000;

  /** Only a new connection looks its host up, so a busy target follows DNS within this time. */
  private static final long CONNECTION_AGE_MS_MAX = 60_000;

  private static final int ADDRESSES_MAX = 8;
  private static final long SWEEP_MS = 5_000;

  private final EgressPolicy policy;
  private final Predicate<InetAddress> isAllowed;
  private final SSLSocketFactory tls;
  private final Lookups lookups;
  private final IdleConnections idle;
  private final EgressProxyFailures egress;
  private final long sendMsMax;
  private final long connectionAgeMsMax;
  private final HandshakeTurns handshakes;
  private final Map<String, Integer> callsOfTenant = new ConcurrentHashMap<>();
  private final Set<CallDeadline> inFlight = ConcurrentHashMap.newKeySet();
  private final LongAdder opened = new LongAdder();
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name("egress").factory());
  private final Housekeeping sweeper = new Housekeeping("egress-sweep");
  private volatile boolean isStopping;

  /**
   * @param idleMax the most connections that are kept for later calls
   * @throws IllegalStateException when the operator's certificates can't be read
   */
  public Endpoints(EgressPolicy policy, int idleMax) {
    this(
        policy,
        idleMax,
        InetAddress::getAllByName,
        policy::allows,
        new HandshakeTurns(),
        SEND_MS_MAX,
        CONNECTION_AGE_MS_MAX);
  }

  Endpoints(
      EgressPolicy policy,
      int idleMax,
      Lookups.Resolver resolver,
      Predicate<InetAddress> isAllowed,
      HandshakeTurns handshakes,
      long sendMsMax,
      long connectionAgeMsMax) {
    this.handshakes = handshakes;
    this.sendMsMax = sendMsMax;
    this.connectionAgeMsMax = connectionAgeMsMax;
    this.policy = policy;
    this.isAllowed = isAllowed;
    this.tls = TrustRoots.sockets(policy.rootsFile());
    this.lookups = new Lookups(resolver);
    this.idle = new IdleConnections(idleMax);
    this.egress = new EgressProxyFailures(policy.proxy());
    timer.setRemoveOnCancelPolicy(true);
    sweeper.every("close idle connections to targets", SWEEP_MS, SWEEP_MS, idle::closeExpired);
  }

  /** Makes a call, and waits for its end. */
  public Result post(Request request) {
    var deadline = new CallDeadline(timer, request.timeoutMs, sendMsMax);
    callsOfTenant.merge(request.tenant, 1, Integer::sum);
    inFlight.add(deadline);
    try {
      return isStopping ? new Untried() : call(request, deadline);
    } finally {
      inFlight.remove(deadline);
      callsOfTenant.compute(request.tenant, (_, calls) -> calls == 1 ? null : calls - 1);
      deadline.close();
    }
  }

  private Result call(Request request, CallDeadline deadline) {
    var origin = Origin.of(request.url);
    Connection connection;
    try {
      connection = connection(request, origin, deadline);
    } catch (HandshakeTurns.NoTurnException e) {
      return new Untried();
    } catch (IOException | InterruptedException e) {
      return deadline.isCut() ? new Untried() : new Unsent(whyUnsent(e, origin, deadline));
    }
    var result = exchange(connection, message(request, origin, deadline), deadline);
    // Before another call can take the connection.
    deadline.close();
    if (connection.isReusable()) {
      idle.keep(request.tenant, origin, connection);
    } else {
      connection.close();
    }
    return result;
  }

  /** Begins no more calls; they end as {@link Untried}. Those in flight go on. */
  public void stop() {
    isStopping = true;
  }

  /** Ends the calls in flight as {@link Cut}, or as {@link Untried} if they have sent nothing. */
  public void cutCalls() {
    inFlight.forEach(CallDeadline::cut);
  }

  /** The number of connections that were opened. */
  public long connectionsOpened() {
    return opened.sum();
  }

  private static Result exchange(
      Connection connection, ClassicHttpRequest message, CallDeadline deadline) {
    try {
      return connection.exchange(message);
    } catch (IOException | HttpException | RuntimeException e) {
      if (deadline.isCut()) {
        return new Cut(deadline.callLeftMs());
      }
      // The parser's own text would quote what the server has sent.
      if (!deadline.hasPassed()) {
        return new Dropped("the connection ended without a valid HTTP response");
      }
      return new Unanswered(
          deadline.isForSending()
              ? "the endpoint did not read the request in time"
              : "no response within the time limit");
    }
  }

  private Connection connection(Request request, Origin origin, CallDeadline deadline)
      throws IOException, HandshakeTurns.NoTurnException, InterruptedException {
    var kept = idle.take(request.tenant, origin);
    if (kept != null) {
      deadline.guard(kept);
      return kept;
    }
    var objection = policy.objection(origin);
    if (objection.isPresent()) {
      throw new UnknownHostException(objection.get());
    }
    var connection = connect(request.tenant, origin, deadline);
    try {
      if (origin.isSecure() && policy.proxy() != null) {
        tunnel(connection, origin, deadline);
      }
      if (origin.isSecure()) {
        connection.secure(tls, origin, handshakes);
      }
    } catch (IOException | RuntimeException e) {
      connection.close();
      throw e;
    }
    opened.increment();
    return connection;
  }

  /** Opens a TCP connection to the origin, or to the egress proxy. */
  private Connection connect(String tenant, Origin origin, CallDeadline deadline)
      throws IOException, HandshakeTurns.NoTurnException, InterruptedException {
    try {
      var addresses = addresses(tenant, origin, deadline);
      if (origin.isSecure()) {
        handshakes.await(tenant, () -> callsOfTenant.getOrDefault(tenant, 0), deadline.leftNs());
      }
      return connectToAny(addresses, deadline);
    } catch (IOException e) {
      throw policy.proxy() == null || deadline.isCut() ? e : egress.failed("can't be reached", e);
    }
  }

  private void tunnel(Connection connection, Origin origin, CallDeadline deadline)
      throws IOException {
    int status;
    try {
      status = connection.tunnel(origin);
    } catch (IOException | HttpException e) {
      throw deadline.isCut()
          ? new IOException(e)
          : egress.failed("has not responded to CONNECT " + origin.authority(), e);
    }
    if (!Status.isSuccess(status)) {
      throw new IOException(
          "the cell's egress proxy could not or would not connect: status " + status);
    }
  }

  /** The addresses to try: the egress proxy's, or those of the origin that pass the rule. */
  private List<InetSocketAddress> addresses(String tenant, Origin origin, CallDeadline deadline)
      throws IOException, InterruptedException {
    boolean isDirect = policy.proxy() == null;
    var next = isDirect ? origin : Origin.of(policy.proxy());
    var literal = next.literal();
    var all =
        literal.isPresent()
            ? List.of(literal.get())
            : lookups.resolve(tenant, next.host(), deadline);
    var allowed =
        all.stream()
            .filter(address -> !isDirect || isAllowed.test(address))
            .limit(ADDRESSES_MAX)
            .map(address -> new InetSocketAddress(address, next.port()))
            .toList();
    if (allowed.isEmpty()) {
      throw new UnknownHostException(isDirect ? policy.noAddress(origin.host()) : next.host());
    }
    return allowed;
  }

  private Connection connectToAny(List<InetSocketAddress> addresses, CallDeadline deadline)
      throws IOException {
    for (int left = addresses.size(); ; left--) {
      var connection = new Connection(connectionAgeMsMax);
      deadline.guard(connection);
      try {
        long shareMs = TimeUnit.NANOSECONDS.toMillis(deadline.leftNs()) / left;
        connection.connect(
            addresses.get(addresses.size() - left), Math.clamp(shareMs, 1, CONNECT_MS_MAX));
        return connection;
      } catch (IOException e) {
        connection.close();
        if (left == 1) {
          throw e;
        }
      }
    }
  }

  private ClassicHttpRequest message(Request request, Origin origin, CallDeadline deadline) {
    var url = request.url;
    var path = url.getRawPath().isEmpty() ? "/" : url.getRawPath();
    var target = url.getRawQuery() == null ? path : path + "?" + url.getRawQuery();
    boolean isAbsolute = policy.proxy() != null && !origin.isSecure();
    var message = new BasicClassicHttpRequest("POST", (String) null);
    message.setPath(isAbsolute ? "http://" + origin.authority() + target : target);
    message.addHeader("host", url.getRawAuthority());
    request.headers.forEach(message::addHeader);
    message.addHeader("content-length", request.body.length());
    message.setEntity(
        new EntityTemplate(
            request.body.length(),
            null,
            null,
            out -> {
              request.body.writeTo(out);
              request.body.sent();
              deadline.sent();
            }));
    return message;
  }

  private static String whyUnsent(Exception failure, Origin origin, CallDeadline deadline) {
    if (failure instanceof UnknownHostException || failure instanceof EgressProxyException) {
      return failure.getMessage();
    }
    if (deadline.hasPassed() && !(failure instanceof SocketTimeoutException)) {
      return "no connection to " + origin.authority() + " in time";
    }
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return "%s %s: %s"
        .formatted(
            failure instanceof SSLException ? "TLS has failed with" : "can't connect to",
            origin.authority(),
            Objects.requireNonNullElse(cause.getMessage(), "the connection was closed"));
  }

  /** Closes the idle connections. Calls in flight end at their deadlines. */
  @Override
  public void close() {
    timer.shutdown();
    sweeper.close();
    lookups.close();
    idle.close();
  }
}
