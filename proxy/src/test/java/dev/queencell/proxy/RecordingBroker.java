package dev.queencell.proxy;

import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.server.HttpServer;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A fake broker on a real HTTP server, which records requests and sends the responses that the test
 * sets. A pop with {@code wait=true} waits until {@link #release()}, or until its client
 * disconnects.
 */
public final class RecordingBroker implements AutoCloseable {
  /** A request as it arrived. */
  public record Seen(
      String method, String pathAndQuery, Map<String, List<String>> headers, byte[] body) {
    public List<String> header(String name) {
      return headers.getOrDefault(name.toLowerCase(Locale.ROOT), List.of());
    }
  }

  /** Responds to a recorded request. */
  @FunctionalInterface
  public interface Responder {
    void write(Context ctx, Seen seen) throws Exception;
  }

  private static final long STOP_TIMEOUT_MS = 3_000;
  private static final long PARK_MAX_S = 60;
  private static final int BODY_MAX = 64 * 1024 * 1024;

  private final HttpServer server;
  private final Queue<Seen> seen = new ConcurrentLinkedQueue<>();
  private final AtomicInteger parked = new AtomicInteger();
  private volatile AtomicInteger left = new AtomicInteger();
  private volatile CountDownLatch released = new CountDownLatch(1);
  private volatile Responder response = RecordingBroker::usual;

  public RecordingBroker(int port) {
    server =
        HttpServer.start("127.0.0.1", port, STOP_TIMEOUT_MS, routes -> routes.before(this::serve));
  }

  public int port() {
    return server.port();
  }

  /** Everything that arrived, in order. */
  public List<Seen> seen() {
    return List.copyOf(seen);
  }

  public Seen last() {
    var all = seen();
    return all.getLast();
  }

  public void respondWith(Responder wanted) {
    response = wanted;
  }

  /** Pops that are parked now. */
  public int parked() {
    return parked.get();
  }

  /** Pops since the last reset whose client left; {@link #parked} counts none of them. */
  public int left() {
    return left.get();
  }

  /** Ends all waiting. */
  public void release() {
    released.countDown();
  }

  /** Forgets everything between two tests. */
  public void reset() {
    release();
    seen.clear();
    left = new AtomicInteger();
    released = new CountDownLatch(1);
    response = RecordingBroker::usual;
  }

  @Override
  public void close() {
    release();
    server.close();
  }

  private void serve(Context ctx) throws Exception {
    ctx.skipRemainingHandlers();
    if (ctx.path().equals("/link")) {
      // A broker without links; the question is none of a test's requests.
      ctx.status(404);
      return;
    }
    var headers = new TreeMap<String, List<String>>();
    for (var name : Collections.list(ctx.req().getHeaderNames())) {
      headers
          .computeIfAbsent(name.toLowerCase(Locale.ROOT), ignored -> new ArrayList<>())
          .addAll(Collections.list(ctx.req().getHeaders(name)));
    }
    var query = ctx.req().getQueryString();
    var request =
        new Seen(
            ctx.req().getMethod(),
            ctx.req().getRequestURI() + (query == null ? "" : "?" + query),
            headers,
            HttpServer.body(ctx, BODY_MAX));
    seen.add(request);
    if (query != null && query.contains("wait=true") && request.pathAndQuery().contains("/pop/")) {
      park(ctx);
    }
    response.write(ctx, request);
  }

  private void park(Context ctx) throws InterruptedException {
    var ended = new CountDownLatch(1);
    var latch = released;
    var leftInThisTest = left;
    parked.incrementAndGet();
    var waker =
        Thread.ofVirtual()
            .start(() -> {
              try {
                if (latch.await(PARK_MAX_S, TimeUnit.SECONDS)) {
                  ended.countDown();
                }
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
    var gone = new AtomicBoolean();
    var watch =
        ClientWatch.open(
            ctx,
            () -> {
              gone.set(true);
              ended.countDown();
            });
    try {
      ended.await();
    } finally {
      watch.close();
      waker.interrupt();
      parked.decrementAndGet();
      if (gone.get()) {
        leftInThisTest.incrementAndGet();
      }
    }
  }

  private static void usual(Context ctx, Seen seen) throws IOException {
    if (seen.pathAndQuery().startsWith("/api/v1/push")) {
      json(ctx, 201, "[]");
    } else if (seen.pathAndQuery().contains("/pop/")) {
      ctx.res().setContentType(null);
      ctx.res().setStatus(204);
    } else {
      json(ctx, 200, "{\"ok\":true}");
    }
  }

  public static void json(Context ctx, int status, String body) throws IOException {
    HttpServer.json(ctx, status, body.getBytes(StandardCharsets.UTF_8));
  }
}
