package dev.queencell.broker.http;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.json.JsonOut;
import dev.queencell.broker.share.Payer;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Registers the routes that run on a thread and answer with JSON. A handler returns its answer: a
 * {@link Document}, a record, a list of them, or finished JSON. A handler refuses by throwing an
 * {@code HttpProblem}. Its reads take its tenant's turns, and its answer counts in its tenant's
 * share until the client has taken it.
 *
 * @param server takes the routes that answer in another way
 * @param wrapper runs around each handler
 */
public record ApiRoutes(
    RoutesConfig server,
    Engine engine,
    Tenancy tenancy,
    BodyBudget bodies,
    UnaryOperator<Handler> wrapper) {
  /** A little before published clients stop waiting, together with a wait for room. */
  static final long LISTING_WAIT_MS_MAX = 20_000;

  /** The CPU that a byte of an answer takes in broker, kernel and proxy, roughly. */
  private static final long ANSWER_BYTE_NANOS = 5;

  public ApiRoutes(RoutesConfig server, Engine engine, Tenancy tenancy, BodyBudget bodies) {
    this(server, engine, tenancy, bodies, UnaryOperator.identity());
  }

  /** The same for a family of routes with its own refusals; earlier wrappers stay outside. */
  public ApiRoutes wrapped(UnaryOperator<Handler> inner) {
    return new ApiRoutes(
        server, engine, tenancy, bodies, handler -> wrapper.apply(inner.apply(handler)));
  }

  /** The same with a check before each handler. */
  public ApiRoutes guarded(Handler check) {
    return wrapped(
        handler ->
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
    try (var share = engine.shares().answers.open(request.payer)) {
      request.refuseUnknownInputs();
      var written =
          Payer.as(
              request.payer,
              () ->
                  request.isListing()
                      ? list(request, handler, share)
                      : write(request, handler, share));
      Answer.send(ctx, written.status, written.json, written.length);
    } finally {
      request.release();
    }
  }

  private record Written(int status, byte[] json, int length) {}

  /**
   * Puts a list together in its tenant's turn, once the tenant has room for it. Reads are charged
   * by their own turns, so this turn costs what sending the answer will.
   */
  private Written list(ApiRequest request, Function<ApiRequest, ?> handler, Share share) {
    var turn = engine.shares().listings.take(request.payer, LISTING_WAIT_MS_MAX);
    long costNanos = 0;
    try {
      request.reservePage();
      var written = write(request, handler, share);
      costNanos = written.length * ANSWER_BYTE_NANOS;
      return written;
    } finally {
      turn.end(costNanos);
    }
  }

  /** Runs a handler; its answer's bytes then take the place of what was reserved for them. */
  private static Written write(ApiRequest request, Function<ApiRequest, ?> handler, Share share) {
    var written =
        switch (handler.apply(request)) {
          case JsonOut json -> new Written(200, json.buffer(), json.size());
          case Object value -> {
            var json = Document.bytes(value);
            yield new Written(
                value instanceof Document document ? document.status() : 200, json, json.length);
          }
        };
    share.resize(written.length > TenantShares.SMALL_BYTES ? written.json.length : 0);
    request.releaseReserved();
    return written;
  }
}
