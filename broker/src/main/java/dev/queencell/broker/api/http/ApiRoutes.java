package dev.queencell.broker.api.http;

import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.share.Payer;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers the management API's handlers, which run on their own thread. A handler returns its
 * response: a {@link Document}, a record, a list of them, a {@link StoredPage}, serialised JSON, or
 * {@link Text}. It refuses a request by throwing an {@code HttpProblem}. Its database reads are
 * scheduled fairly among tenants, and its response counts against the tenant's memory budget until
 * the client has read it.
 *
 * @param server for registering routes that respond in another way
 * @param wrapper runs around each handler
 */
public record ApiRoutes(
    RoutesConfig server,
    Engine engine,
    Tenancy tenancy,
    BodyBudget bodies,
    UnaryOperator<Handler> wrapper) {
  private static final Logger LOG = LoggerFactory.getLogger(ApiRoutes.class);

  /** Together with a wait for memory, slightly less than the published clients' timeout. */
  public static final long LISTING_WAIT_MS_MAX = 20_000;

  /** The approximate CPU time per response byte in broker, kernel and proxy. */
  private static final long RESPONSE_BYTE_NANOS = 5;

  /** Spare capacity for the names of ignored fields, so that they don't double a large buffer. */
  private static final int IGNORED_BYTES = 8 * 1024;

  public ApiRoutes(RoutesConfig server, Engine engine, Tenancy tenancy, BodyBudget bodies) {
    this(server, engine, tenancy, bodies, UnaryOperator.identity());
  }

  /**
   * Returns a copy that adds a wrapper, such as a feature's error format, inside the earlier ones.
   */
  public ApiRoutes wrapped(UnaryOperator<Handler> inner) {
    return new ApiRoutes(
        server, engine, tenancy, bodies, handler -> wrapper.apply(inner.apply(handler)));
  }

  /** Returns a copy that runs a check before each handler. */
  public ApiRoutes guarded(Handler check) {
    return wrapped(handler ->
        ctx -> {
          check.handle(ctx);
          handler.handle(ctx);
        });
  }

  public void get(String path, Function<ApiRequest, ?> handler) {
    server.get(path, wrapper.apply(ctx -> serve(ctx, handler)));
  }

  public void post(String path, Function<ApiRequest, ?> handler) {
    server.post(path, wrapper.apply(ctx -> serve(ctx, handler)));
  }

  public void put(String path, Function<ApiRequest, ?> handler) {
    server.put(path, wrapper.apply(ctx -> serve(ctx, handler)));
  }

  public void delete(String path, Function<ApiRequest, ?> handler) {
    server.delete(path, wrapper.apply(ctx -> serve(ctx, handler)));
  }

  private void serve(Context ctx, Function<ApiRequest, ?> handler) throws Exception {
    var request = new ApiRequest(ctx, this);
    try (var share = engine.shares().responses.open(request.payer)) {
      request.refuseUnknownInputs();
      var rest = sendFirst(request, handler, share);
      if (rest != null) {
        sendRest(request, rest, share);
      }
    } finally {
      request.release();
    }
  }

  /**
   * A serialised response, or one chunk of a streamed page. {@code rest} is the page if more chunks
   * follow, else null.
   */
  private record Written(
      int status, String contentType, byte[] body, int length, StoredPage rest, boolean isPage) {
    Written(int status, byte[] json, int length, StoredPage rest, boolean isPage) {
      this(status, Responses.JSON, json, length, rest, isPage);
    }
  }

  /** What a management API handler returns for a text response that is not JSON. */
  public record Text(String contentType, String text) {}

  /** Sends a handler's response, or the first chunk of a page; returns the page if more follow. */
  private StoredPage sendFirst(ApiRequest request, Function<ApiRequest, ?> handler, Share share)
      throws IOException {
    Supplier<Written> task = () -> write(request, handler.apply(request), share);
    Written written;
    if (!request.isListing()) {
      written = Payer.as(request.payer, task);
    } else if (request.ctx.method().equals(HandlerType.POST)) {
      // A slow upload must not hold a permit. The handler reserves the page that the body requests.
      var _ = request.body();
      written = list(request, task);
    } else {
      written =
          list(
              request,
              () -> {
                request.reservePage();
                return task.get();
              });
    }
    written = withIgnored(request, written);
    request.exchange.nameExceededCap();
    if (written.rest == null) {
      Responses.send(
          request.ctx, written.status, written.contentType, written.body, written.length);
    } else {
      Responses.chunked(request.ctx).write(written.body, 0, written.length);
    }
    return written.rest;
  }

  /** Reports the inputs that a successful call ignored; for pages and arrays only in the header. */
  private static Written withIgnored(ApiRequest request, Written written) {
    request.collectIgnored();
    if (written.status >= 300
        || !request.exchange.nameIgnored()
        || written.isPage
        || !written.contentType.equals(Responses.JSON)
        || written.body[0] != '{') {
      return written;
    }
    var json = new JsonOut(written.length + IGNORED_BYTES).raw(written.body, 0, written.length);
    json = request.exchange.ignored.addTo(json);
    return new Written(written.status, json.buffer(), json.size(), null, false);
  }

  /**
   * Reads each further chunk once the client has received the previous one, reusing the share. A
   * failure closes the connection, so that no client mistakes a part for the whole page.
   */
  private void sendRest(ApiRequest request, StoredPage page, Share share) {
    try {
      while (page.hasMore()) {
        var chunk = list(request, () -> write(request, page, share));
        request.ctx.res().getOutputStream().write(chunk.body, 0, chunk.length);
      }
    } catch (IOException | HttpProblem | EngineUnavailableException e) {
      LOG.debug("a page of a list was truncated: {}", e.toString());
      HttpServer.cut(request.ctx);
    } catch (RuntimeException | Error e) {
      HttpServer.cut(request.ctx);
      throw e;
    }
  }

  /**
   * Builds a list, or a chunk of one, under a list permit. Database reads are charged by their own
   * permits, so this one is charged the estimated cost of sending the bytes.
   */
  private Written list(ApiRequest request, Supplier<Written> task) {
    var permit = engine.shares().listings.take(request.payer, LISTING_WAIT_MS_MAX);
    long costNanos = 0;
    try {
      var written = Payer.as(request.payer, task);
      costNanos = written.length * RESPONSE_BYTE_NANOS;
      return written;
    } finally {
      permit.end(costNanos);
    }
  }

  /** Serialises a response, and replaces its reservation with its actual size. */
  private static Written write(ApiRequest request, Object response, Share share) {
    var written =
        switch (response) {
          case JsonOut json -> new Written(200, json.buffer(), json.size(), null, false);
          case Text text -> {
            var bytes = text.text.getBytes(StandardCharsets.UTF_8);
            yield new Written(200, text.contentType, bytes, bytes.length, null, false);
          }
          case StoredPage page -> {
            var chunk = page.nextChunk(request.chunkBytes());
            yield new Written(
                200, chunk.buffer(), chunk.size(), page.hasMore() ? page : null, true);
          }
          default -> {
            var json = Document.bytes(response);
            int status = response instanceof Document document ? document.status() : 200;
            yield new Written(status, json, json.length, null, false);
          }
        };
    if (written.rest == null) {
      share.resize(written.length > TenantShares.SMALL_BYTES ? written.body.length : 0);
    } else {
      share.resize(Math.max(written.body.length, request.chunkBytes()) + written.rest.heldBytes());
    }
    request.releaseReserved();
    return written;
  }
}
