package dev.queencell.broker.http;

import dev.queencell.broker.json.BodyScan;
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
 * Reads request bodies under one budget of bytes, so that clients can't fill the memory together
 * either. A body's share is taken before it is read and given back when its request is done, since
 * slices of it live until then. A tenant holds half of the budget at most, unless it has only one
 * body, and waits for more. {@link Uploads} that stand still are ended meanwhile; a body of
 * unannounced length takes the share of the largest one until its length is known.
 *
 * <p>Until it has arrived, a body counts for just over half of the budget at most. So only one such
 * body is under way at a time, and however slowly it comes, the other half serves other tenants.
 *
 * <p>Small bodies are not counted: connections bound them, and nobody's acknowledgement has to wait
 * behind somebody's slow upload. Thread-safe.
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

  /** A body and its share of the budget, held until {@link #close()}. */
  public record Body(byte[] bytes, Share share) implements AutoCloseable {
    @Override
    public void close() {
      share.close();
    }
  }

  /**
   * The whole body of a request.
   *
   * @throws HttpProblem 413 above its route's bound or the broker's cap, 503 when the budget stays
   *     used up, 400 when the client stops in the middle
   */
  public Body read(Context ctx) {
    int cap = Math.min(Routing.of(ctx).bodyBytesMax(), bodyBytesMax);
    long announced = ctx.req().getContentLengthLong();
    if (announced > cap) {
      throw tooLarge(cap);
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

  /** The body under a new share, also when a route has read it and released its share before. */
  Body readAgain(Context ctx) {
    byte[] known = ctx.attribute(BODY);
    return known == null ? read(ctx) : new Body(known, take(ctx, known.length));
  }

  /** Lets go of the body of a request that goes on for long, and is not forwarded any more. */
  static void forget(Context ctx) {
    ctx.req().removeAttribute(BODY);
  }

  /**
   * Takes the share of a body that is yet to be read; null when it would have to wait for one, or
   * is over the cap. The caller closes the share when the request is done.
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
      throw BodyScan.bad("the connection closed before the body was complete");
    }
    return bytes;
  }

  private static byte[] readUnannounced(InputStream body, int cap) throws IOException {
    var bytes = body.readNBytes(cap + 1);
    if (bytes.length > cap) {
      throw tooLarge(cap);
    }
    return bytes;
  }

  private Share take(Context ctx, long bytes) {
    var tenant = tenancy.named(ctx.header(Tenancy.HEADER));
    return await(tenant, bytes, 0)
        .or(
            () -> {
              uploads.awaited();
              return await(tenant, bytes, WAIT_MS_MAX);
            })
        .orElseThrow(BodyBudget::usedUp);
  }

  /** The 503 for a body that got no share in time. */
  static HttpProblem usedUp() {
    return HttpProblem.unavailable("too many request bytes in flight", "overloaded", Done.NO);
  }

  /** Whether a body's length is announced, and within the cap. */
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

  /** The 413 for a body; the server itself discards the unread rest. */
  private static HttpProblem tooLarge(int cap) {
    return new HttpProblem(413, "body is larger than " + cap + " bytes", "payload_too_large");
  }
}
