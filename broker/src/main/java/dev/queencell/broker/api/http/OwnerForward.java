package dev.queencell.broker.api.http;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.header.InternalHeader.Use;
import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Repeat;
import dev.queencell.api.route.Route;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.broker.api.http.BodyBudget.Body;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.http.TraceContext;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.HttpProblem.Done;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import io.javalin.http.Context;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Forwards a request from a standby broker to the broker that owns the database, and relays the
 * response. A redirect would not work: the published client libraries don't follow one, or drop
 * their credentials.
 *
 * <p>While there is no owner, the request waits for the next one. If that is this broker, it
 * forwards the request to itself. A request that a failed owner may have executed is retried only
 * if the route's retry rule allows it, as in the proxy.
 */
public record OwnerForward(
    Engine engine,
    Function<HttpRequest, CompletableFuture<HttpResponse<InputStream>>> client,
    BodyBudget bodies,
    HttpCounters counters) {
  /**
   * The header in which a proxy sends the lease id of a pop. A retry after a lost response has the
   * same id, and the broker first releases the messages that are leased under it. The header
   * identifies the attempts of a push in the same way.
   */
  public static final String LEASE_HEADER = InternalHeader.LEASE.field;

  private static final List<String> REQUEST_HEADERS =
      InternalHeader.fields(Use::isOfRequest, "Authorization", "Content-Type", "Accept");
  private static final List<String> RESPONSE_HEADERS =
      InternalHeader.fields(
          Use::isOfResponse,
          "Content-Type",
          "Content-Length",
          "Cache-Control",
          "Retry-After",
          "WWW-Authenticate",
          "ETag",
          SqsHeaders.REQUEST_ID,
          SqsHeaders.QUERY_ERROR);

  private static final String MORE_HEADERS = "queencell.forwarded-headers";

  /** Slightly less than the published clients' timeout. */
  private static final long WAIT_MS_MAX = 28_000;

  private static final long PAUSE_MS = 100;

  /** The owner's response to a pop may take this much longer than the pop's timeout. */
  private static final long MARGIN_MS = 2_000;

  /** A fetch has its timeout in its body, which is not parsed here, so allow the maximum. */
  private static final long FETCH_WAIT_MS_MAX = 30_000;

  private static final Pattern TIMEOUT = Pattern.compile("(^|&)timeout=[^&]*");

  /**
   * The tag of a request's first message.
   *
   * @param name the value of {@link #LEASE_HEADER}; null for none
   * @param again whether the request is marked as a retry in another way
   * @return null when no proxy has given the request an id
   */
  public static PushTag tagOf(String name, boolean again) {
    boolean marked = name != null && name.endsWith(Repeat.AGAIN);
    var id = name == null ? null : Uuids.parse(marked ? name.replace(Repeat.AGAIN, "") : name);
    return id == null ? null : PushTag.of(id, again || marked);
  }

  /** Adds headers that the owner needs if the request is forwarded. */
  public static void alsoSend(Context ctx, Supplier<Map<String, String>> headers) {
    ctx.attribute(MORE_HEADERS, headers);
  }

  /** Whether another broker has forwarded this request. */
  static boolean isForwarded(Context ctx) {
    return ctx.req().getHeader(InternalHeader.FORWARDED.field) != null;
  }

  /**
   * Forwards a request to the owner and relays the response.
   *
   * @throws HttpProblem when there was no owner in time, or the outcome is unknown
   */
  void respond(Context ctx) throws IOException {
    counters.redirects.increment();
    try (var body = bodies.readAgain(ctx)) {
      var request = new ForwardedRequest(ctx, body);
      while (true) {
        if (request.route.pops() && ClientWatch.hasEnded(ctx)) {
          request.respondWithoutMessages();
          return;
        }
        if (request.isLate()) {
          request.giveUp();
          return;
        }
        var response = request.attempt(engine.ownerUrl());
        if (response != null) {
          relay(ctx, response);
          return;
        }
        if (request.isGone) {
          if (request.route.pops()) {
            request.respondWithoutMessages();
          }
          return;
        }
        if (!Interrupts.sleep(PAUSE_MS)) {
          var done = request.inDoubt ? Done.UNKNOWN : Done.NO;
          throw HttpProblem.unavailable("this broker is stopping", "stopping", done);
        }
      }
    }
  }

  private static void relay(Context ctx, HttpResponse<InputStream> ownerResponse)
      throws IOException {
    var response = ctx.res();
    response.setStatus(ownerResponse.statusCode());
    for (var name : RESPONSE_HEADERS) {
      ownerResponse.headers().firstValue(name).ifPresent(value -> response.setHeader(name, value));
    }
    // Closing the stream early signals to the owner that the client did not get the rest.
    try (var in = ownerResponse.body()) {
      in.transferTo(response.getOutputStream());
    } catch (IOException e) {
      // A chunked response that is ended normally would look complete.
      if (response.isCommitted()) {
        HttpServer.cut(ctx);
      }
      throw e;
    }
  }

  /**
   * A request that a standby is forwarding to the active broker, with its deadline and the state of
   * its retries.
   */
  private final class ForwardedRequest {
    private final Context ctx;
    private final Route route;
    private final Body body;
    private final String query;
    private final boolean waits;

    /** The lease id of every attempt of a pop, so that a lost response blocks no messages. */
    private final String leaseId;

    private boolean isAttempted;

    /** Whether an owner may have executed an earlier attempt. */
    private boolean inDoubt;

    private final long startNanos = System.nanoTime();
    private final long waitMsMax;
    private volatile boolean isGone;

    ForwardedRequest(Context ctx, Body body) {
      this.ctx = ctx;
      this.route = Routing.of(ctx);
      this.body = body;
      this.query = ctx.req().getQueryString();
      var parsed = Query.of(ctx);
      boolean pops = route.is(Operation.POP);
      this.waits = route.waiting() == Route.Waiting.QUERY && parsed.flag("wait");
      var named = ctx.req().getHeader(LEASE_HEADER);
      this.leaseId = pops && named == null ? UUID.randomUUID().toString() : named;
      this.waitMsMax = waits ? parsed.integer("timeout", (int) WAIT_MS_MAX) : WAIT_MS_MAX;
    }

    private long leftMs() {
      return waitMsMax - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    /** True after the deadline, but not before the first attempt: a timeout of 0 still gets one. */
    boolean isLate() {
      return isAttempted && leftMs() <= 0;
    }

    /** Sends an empty response to a long poll, and 503 to any other request. */
    void giveUp() throws IOException {
      if (!waits) {
        var done = inDoubt ? Done.UNKNOWN : Done.NO;
        throw HttpProblem.unavailable("no broker owns the database", "standby", done);
      }
      respondWithoutMessages();
    }

    void respondWithoutMessages() throws IOException {
      if (route.acksAndPops()) {
        // An empty response would look like a confirmation of the acknowledgements.
        var done = isAttempted ? Done.UNKNOWN : Done.NO;
        throw HttpProblem.unavailable("the active broker did not respond", "standby", done);
      }
      if (route.is(Operation.EPHEMERAL_POP)) {
        var empty = Json.object().put("queue", Query.of(ctx).text("queue"));
        empty.putArray("messages");
        Responses.send(ctx, 200, empty);
      } else {
        Responses.nothing(ctx);
      }
    }

    /** Makes one attempt. Returns the response, or null if the request may be retried. */
    HttpResponse<InputStream> attempt(String ownerUrl) throws IOException {
      isAttempted = true;
      if (ownerUrl == null) {
        return null;
      }
      var call = client.apply(request(ownerUrl));
      try (var _ =
          ClientWatch.open(
              ctx,
              () -> {
                isGone = true;
                call.cancel(true);
              })) {
        var response = call.get();
        boolean again =
            response.statusCode() == 503
                && response.headers().firstValue(HttpProblem.DONE_HEADER).orElse("").equals("no");
        if (again) {
          response.body().close();
        }
        return again ? null : response;
      } catch (CancellationException e) {
        return null;
      } catch (ExecutionException e) {
        inDoubt |= mayHaveArrived(e.getCause());
        if (inDoubt && !isGone && !route.repeat().isIdempotent(body.bytes())) {
          throw HttpProblem.unavailable(
              "the connection to the active broker was lost", "standby", Done.UNKNOWN);
        }
        return null;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw HttpProblem.unavailable("this broker is stopping", "stopping", Done.UNKNOWN);
      }
    }

    private static boolean mayHaveArrived(Throwable failure) {
      return !(failure instanceof ConnectException
          || failure instanceof HttpConnectTimeoutException);
    }

    private HttpRequest request(String ownerUrl) {
      long leftMs = Math.max(1, leftMs());
      long responseMs = route.waiting() == Route.Waiting.BODY ? FETCH_WAIT_MS_MAX : leftMs;
      var target = escaped(ctx.req().getRequestURI());
      if (inDoubt && route.is(Operation.PUSH)) {
        target += "?again=true";
      } else if (query != null) {
        target += "?" + escaped(waits ? withTimeout(leftMs) : query);
      }
      if (inDoubt && route.acksAndPops()) {
        target += query == null ? "?again=true" : "&again=true";
      }
      var request =
          HttpRequest.newBuilder(URI.create(ownerUrl + target))
              .timeout(Duration.ofMillis(responseMs + MARGIN_MS))
              .method(
                  ctx.req().getMethod(),
                  body.bytes().length == 0
                      ? BodyPublishers.noBody()
                      : BodyPublishers.ofByteArray(body.bytes()));
      for (var name : REQUEST_HEADERS) {
        var value = ctx.req().getHeader(name);
        if (value != null) {
          request.header(name, ascii(value));
        }
      }
      request.setHeader(InternalHeader.FORWARDED.field, "true");
      if (leaseId != null) {
        request.setHeader(LEASE_HEADER, leaseId);
      }
      var exchange = new ThreadExchange(ctx, bodies);
      var caller = exchange.caller();
      request.setHeader(InternalHeader.CALLER.field, ascii(caller.origin()));
      if (caller.userAgent() != null) {
        request.header("User-Agent", ascii(caller.userAgent()));
      }
      var trace = TraceContext.ofRequest(exchange::headerValues);
      if (trace != null) {
        request.header(TraceContext.PARENT, trace.parent());
        request.header(TraceContext.STATE, trace.state());
      }

      Supplier<Map<String, String>> more = ctx.attribute(MORE_HEADERS);
      if (more != null) {
        more.get().forEach((name, value) -> request.setHeader(name, ascii(value)));
      }
      return request.build();
    }

    /** The HTTP client rejects some characters that the server accepts in a header. */
    private static String ascii(String text) {
      return text.replaceAll("[^ -~]", "?");
    }

    private String withTimeout(long timeoutMs) {
      return TIMEOUT.matcher(query).replaceAll("") + "&timeout=" + timeoutMs;
    }
  }

  /** Percent-encodes the characters that many clients send raw and that no URI may hold. */
  private static String escaped(String target) {
    var escaped = new StringBuilder(target.length());
    for (byte b : target.getBytes(StandardCharsets.UTF_8)) {
      if (b <= ' ' || "\"<>\\^`{|}[]".indexOf(b) >= 0) {
        escaped.append("%%%02X".formatted(b));
      } else {
        escaped.append((char) b);
      }
    }
    return escaped.toString();
  }
}
