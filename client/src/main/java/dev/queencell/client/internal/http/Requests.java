package dev.queencell.client.internal.http;

import dev.queencell.client.Caller;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueenStatusException;
import dev.queencell.client.QueenTransportException.Failure;
import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Sends the requests of one caller, and parses their responses. A refusal, a network error and a
 * malformed response are each a {@link QueenException}. Thread-safe.
 *
 * @param headers the caller's header lines, encoded once for all its requests
 * @param attemptsMax how often a request is sent while it gets a 429
 */
public record Requests(
    HttpTransport http, JsonBytes headers, int attemptsMax, RatePace pace, Reuse reuse) {
  /** A long poll's HTTP timeout is its wait plus this margin. */
  private static final long WAIT_MARGIN_MS = 5_000;

  /** What a parser gets after a 204, which it can tell from an empty 200 by identity. */
  public static final byte[] NO_CONTENT = {};

  public Requests(HttpTransport http, Caller caller) {
    var headers = new JsonBytes(0);
    addHeader(headers, "Host", caller.host().isEmpty() ? http.authority : caller.host());
    addHeader(
        headers, "Authorization", caller.apiKey().isEmpty() ? "" : "Bearer " + caller.apiKey());
    addHeader(headers, "x-queen-tenant", caller.tenant());
    this(http, headers, 1, new RatePace(http.warnings), Reuse.ANY);
  }

  /** The same caller for another client, which paces itself by its own responses. */
  public Requests copy(int attempts) {
    return new Requests(http, headers, attempts, new RatePace(http.warnings), reuse);
  }

  /** The same client, with another choice among the idle connections. */
  public Requests reusing(Reuse choice) {
    return new Requests(http, headers, attemptsMax, pace, choice);
  }

  /** The same caller, whose pushed messages get this trace context from the request's headers. */
  public Requests traced(Map<String, String> trace) {
    if (!trace.containsKey(TraceContext.PARENT)) {
      return this;
    }
    var traced = new JsonBytes(0).raw(headers);
    addHeader(traced, TraceContext.PARENT, trace.get(TraceContext.PARENT));
    addHeader(traced, TraceContext.STATE, trace.getOrDefault(TraceContext.STATE, ""));
    return new Requests(http, traced, attemptsMax, pace, reuse);
  }

  private static void addHeader(JsonBytes lines, String name, String value) {
    if (!value.isEmpty()) {
      var line = name + ": " + value.replace('\r', ' ').replace('\n', ' ') + "\r\n";
      lines.raw(line.getBytes(StandardCharsets.ISO_8859_1));
    }
  }

  public Warnings warnings() {
    return http.warnings;
  }

  public <T> T get(String path, Class<T> type) {
    return call("GET", path, null, 0, type);
  }

  public <T> T post(String path, Object request, Class<T> type) {
    return call("POST", path, request, 0, type);
  }

  public <T> T post(String path, Object request, Function<byte[], T> parser) {
    return send("POST", path, request, 0, null, parser);
  }

  /** False when there was nothing to delete. */
  public boolean delete(String path) {
    return call("DELETE", path, null, 0, JsonNode.class).path("deleted").asBoolean(false);
  }

  public <T> T call(String method, String path, Object request, long waitMs, Class<T> type) {
    return send(method, path, request, waitMs, null, body -> Json.read(body, type));
  }

  /**
   * Sends a request, which the server may hold for {@code waitMs}.
   *
   * @param request {@link JsonBytes}, a value for {@link Json#bytes}, or null for no body
   * @param hangup may end the request early; null for none
   */
  public <T> T send(
      String method,
      String path,
      Object request,
      long waitMs,
      Hangup hangup,
      Function<byte[], T> parser) {
    var body =
        request == null || request instanceof JsonBytes
            ? (JsonBytes) request
            : new JsonBytes(Json.bytes(request));
    long timeoutMs = Math.max(http.responseTimeoutMs(), waitMs == 0 ? 0 : waitMs + WAIT_MARGIN_MS);
    for (int attempt = 1; ; attempt++) {
      try {
        var response = http.send(method, path, headers, body, timeoutMs, reuse, hangup, () -> {});
        return parse(method, path, response, parser);
      } catch (QueenStatusException e) {
        if (e.status() != 429 || attempt >= attemptsMax) {
          throw e;
        }
        pause(Backoff.ofRateLimitMs(attempt, e.retryAfterSeconds()));
      }
    }
  }

  /** Posts without a retry; {@code whenSent} runs once the body has been written. */
  public <T> T postOnce(
      String path,
      JsonBytes body,
      long timeoutMsMax,
      Runnable whenSent,
      Function<byte[], T> parser) {
    long timeoutMs = Math.min(http.responseTimeoutMs(), timeoutMsMax);
    var response = http.send("POST", path, headers, body, timeoutMs, reuse, null, whenSent);
    return parse("POST", path, response, parser);
  }

  private <T> T parse(
      String method, String path, ResponseHead.Response response, Function<byte[], T> parser) {
    pace.note(response.rate());
    try {
      return parser.apply(response.status() == 204 ? NO_CONTENT : response.body());
    } catch (JacksonException e) {
      var cause = new IllegalStateException(e.getOriginalMessage());
      throw http.failures.unanswered().of(method + " " + path, Failure.BAD_ANSWER, cause, true);
    }
  }

  /** Waits for the sake of the rate limit. */
  public void pause(long waitMs) {
    try {
      Thread.sleep(waitMs);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw http.failures.unanswered().of("wait after 429", Failure.INTERRUPTED, e, true);
    }
  }

  /** Percent-encodes for a path segment and for a query value alike. */
  public static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** Percent-encodes only what a request line can't hold. */
  public static String escape(String path) {
    return Pattern.compile("[^!-~]+").matcher(path).replaceAll(run -> encode(run.group()));
  }
}
