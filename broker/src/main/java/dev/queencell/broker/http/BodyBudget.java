package dev.queencell.broker.http;

import dev.queencell.broker.json.BodyScan;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.HttpProblem.Done;
import dev.queencell.http.Interrupts;
import dev.queencell.http.server.HttpServer;
import io.javalin.http.Context;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Reads request bodies under one budget of bytes, so that clients can't fill the memory together
 * either. A body's share is taken before it is read and given back when its request is done, since
 * slices of it live until then. Waiting is fair, and {@link Uploads} that stand still are ended
 * meanwhile; a body of unannounced length takes the share of the largest one until its length is
 * known.
 *
 * <p>Small bodies are not counted: connections bound them, and nobody's acknowledgement has to wait
 * behind somebody's slow upload. Thread-safe.
 */
public final class BodyBudget {
  /** The permits of a semaphore are ints; counted in units, they reach beyond 2 GiB. */
  private static final int UNIT_BYTES = 256;

  /** What a connection's own buffers hold anyway. */
  private static final int UNCOUNTED_BYTES_MAX = 16 * 1024;

  private static final long WAIT_MS_MAX = 30_000;

  /** Where a request keeps its body for whoever may have to hand it on. */
  private static final String BODY = "queencell.body";

  private final int bodyBytesMax;
  private final int units;
  private final Semaphore free;
  private final Uploads uploads;
  private final LongAdder bytesRead = new LongAdder();

  public BodyBudget(long budgetBytes, int bodyBytesMax) {
    this.bodyBytesMax = bodyBytesMax;
    this.units = (int) Math.min(Integer.MAX_VALUE, Math.max(1, budgetBytes / UNIT_BYTES));
    this.free = new Semaphore(units, true);
    this.uploads = new Uploads(free);
  }

  /** A body and its share of the budget, held until {@link #close()}. */
  public final class Body implements AutoCloseable {
    private final byte[] bytes;
    private int held;

    private Body(byte[] bytes, int held) {
      this.bytes = bytes;
      this.held = held;
    }

    public byte[] bytes() {
      return bytes;
    }

    @Override
    public void close() {
      free.release(held);
      held = 0;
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
    int held = take(announced < 0 ? cap : announced);
    try (var upload = uploads.open(ctx)) {
      var bytes =
          announced < 0 ? readUnannounced(upload, cap) : readExactly(upload, (int) announced);
      int needed = unitsOf(bytes.length);
      free.release(held - needed);
      held = needed;
      bytesRead.add(bytes.length);
      ctx.attribute(BODY, bytes);
      return new Body(bytes, held);
    } catch (IOException e) {
      free.release(held);
      throw HttpServer.brokenBody(e);
    } catch (RuntimeException | Error e) {
      free.release(held);
      throw e;
    }
  }

  /** The body of a request that may have been read, and given up, before. */
  Body readAgain(Context ctx) {
    byte[] known = ctx.attribute(BODY);
    return known == null ? read(ctx) : new Body(known, take(known.length));
  }

  /**
   * Takes the share of a body that is yet to be read; false when it would have to wait for one, or
   * is over the cap. Whoever gets true calls {@link #giveBack} when the request is done.
   */
  public boolean tryTake(long bytes) {
    int needed = unitsOf(bytes);
    boolean taken = bytes <= bodyBytesMax && (needed == 0 || free.tryAcquire(needed));
    if (taken) {
      bytesRead.add(bytes);
    }
    return taken;
  }

  public void giveBack(long bytes) {
    int held = unitsOf(bytes);
    if (held > 0) {
      free.release(held);
    }
  }

  /** Bytes that are not taken at this moment. */
  public long freeBytes() {
    return (long) free.availablePermits() * UNIT_BYTES;
  }

  public long bytesRead() {
    return bytesRead.sum();
  }

  private static byte[] readExactly(InputStream body, int length) throws IOException {
    var bytes = new byte[length];
    if (length > 0 && body.readNBytes(bytes, 0, length) < length) {
      throw BodyScan.bad("the connection ended inside it");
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

  private int take(long bytes) {
    int needed = unitsOf(bytes);
    if (needed == 0) {
      // Even nothing would have to queue here: the semaphore is fair.
      return 0;
    }
    if (free.availablePermits() < needed || free.hasQueuedThreads()) {
      uploads.awaited();
    }
    if (!Interrupts.await(() -> free.tryAcquire(needed, WAIT_MS_MAX, TimeUnit.MILLISECONDS))) {
      throw HttpProblem.unavailable("too many request bytes in flight", "overloaded", Done.NO);
    }
    return needed;
  }

  private int unitsOf(long bytes) {
    return bytes <= UNCOUNTED_BYTES_MAX
        ? 0
        : (int) Math.min(units, (bytes + UNIT_BYTES - 1) / UNIT_BYTES);
  }

  /** The server looks after what is left of the body. */
  private static HttpProblem tooLarge(int cap) {
    return new HttpProblem(413, "body is larger than " + cap + " bytes", "payload_too_large");
  }
}
