package dev.queencell.broker.api.http;

import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.HttpProblem.Done;
import io.javalin.http.Context;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Reads request bodies under a global memory budget, so that concurrent uploads can't exhaust the
 * heap. A body reserves its share before it is read, and releases it when the request ends, since
 * parsed slices refer to it until then. A tenant with several bodies may hold at most half of the
 * budget; its further bodies wait. While a request waits, {@link Uploads} disconnects stalled
 * uploads. A body of unknown length reserves the maximum size until it has been read.
 *
 * <p>While it is arriving, a body counts for at most just over half of the budget. So only one body
 * that large arrives at a time, and however slow it is, the other half serves other tenants.
 *
 * <p>Small bodies are not counted: the connection limit bounds them, and acknowledgements must not
 * wait behind a slow upload. Thread-safe.
 */
public final class BodyBudget {

  /** A body up to this size is not counted: a connection's own buffers hold as much. */
  private static final int UNCOUNTED_BYTES_MAX = 16 * 1024;

  /** How long a body waits for its share. */
  public static final long WAIT_MS_MAX = 30_000;

  /** The request attribute that keeps the body, in case it is forwarded to the owner. */
  private static final String BODY = "queencell.body";

  public final TenantShares shares;

  private final int bodyBytesMax;
  private final Tenancy tenancy;
  private final Uploads uploads;
  private final LongAdder bytesRead = new LongAdder();

  public BodyBudget(LongSupplier budgetBytes, int bodyBytesMax, Tenancy tenancy) {
    this.bodyBytesMax = bodyBytesMax;
    this.tenancy = tenancy;
    this.shares = new TenantShares(budgetBytes, "too many request bytes in flight");
    this.uploads = new Uploads(() -> shares.waiting() > 0);
  }

  /** A request body and its reservation in the memory budget, which {@link #close()} releases. */
  public record Body(byte[] bytes, Share share) implements AutoCloseable {
    @Override
    public void close() {
      share.close();
    }
  }

  /**
   * Reads the whole body of a request.
   *
   * @throws HttpProblem 413 above the route's or the broker's size limit, 503 when the budget stays
   *     exhausted, 400 when the body is incomplete
   */
  public Body read(Context ctx) {
    int cap = Math.min(Routing.of(ctx).bodyBytesMax(), bodyBytesMax);
    long announced = ctx.req().getContentLengthLong();
    if (announced > cap) {
      throw HttpServer.tooLarge(cap);
    }
    var share = take(ctx, announced < 0 ? cap : announced);
    try (var upload = uploads.open(ctx)) {
      var bytes =
          announced < 0 ? readUnannounced(upload, cap) : readExactly(upload, (int) announced);
      share.resize(counted(bytes.length));
      bytesRead.add(bytes.length);
      ctx.attribute(BODY, bytes);
      return new Body(bytes, share);
    } catch (IOException e) {
      share.close();
      throw HttpServer.brokenBody(e);
    } catch (RuntimeException | Error e) {
      share.close();
      throw e;
    }
  }

  /** Returns the body under a new share, even if a route has already read and released it. */
  Body readAgain(Context ctx) {
    byte[] known = ctx.attribute(BODY);
    return known == null ? read(ctx) : new Body(known, take(ctx, known.length));
  }

  /** Drops the reference to the body of a long-running request that will not be forwarded. */
  static void forget(Context ctx) {
    ctx.req().removeAttribute(BODY);
  }

  /**
   * Reserves the share of an unread body; null if that would wait, or the body is too large. The
   * caller closes the share when the request ends.
   */
  Share tryTake(AsyncExchange exchange, long bytes) {
    var tenant = tenancy.named(exchange);
    var share = bytes > bodyBytesMax ? null : await(tenant, bytes, 0).orElse(null);
    if (share != null) {
      bytesRead.add(bytes);
    }
    return share;
  }

  public long bytesRead() {
    return bytesRead.sum();
  }

  private static byte[] readExactly(InputStream body, int length) throws IOException {
    var bytes = new byte[length];
    if (length > 0 && body.readNBytes(bytes, 0, length) < length) {
      throw HttpServer.brokenBody();
    }
    return bytes;
  }

  private static byte[] readUnannounced(InputStream body, int cap) throws IOException {
    var bytes = body.readNBytes(cap + 1);
    if (bytes.length > cap) {
      throw HttpServer.tooLarge(cap);
    }
    return bytes;
  }

  private Share take(Context ctx, long bytes) {
    var tenant = tenancy.named(ctx.header(Tenancy.HEADER));
    return await(tenant, bytes, 0)
        .or(() -> {
          uploads.awaited();
          return await(tenant, bytes, WAIT_MS_MAX);
        })
        .orElseThrow(BodyBudget::usedUp);
  }

  /** The 503 for a body that got no share in time. */
  static HttpProblem usedUp() {
    return HttpProblem.unavailable("too many request bytes in flight", "overloaded", Done.NO);
  }

  /** Whether a body's length is known and within the limit. */
  boolean takes(long bytes) {
    return bytes >= 0 && bytes <= bodyBytesMax;
  }

  private Optional<Share> await(UUID tenant, long bytes, long waitMsMax) {
    long needed = Math.min(counted(bytes), shares.budgetBytes() / 2 + 1);
    return needed == 0
        ? Optional.of(shares.open(tenant))
        : shares.await(tenant, needed, needed, waitMsMax);
  }

  private long counted(long bytes) {
    return bytes <= UNCOUNTED_BYTES_MAX ? 0 : Math.min(shares.budgetBytes(), bytes);
  }
}
