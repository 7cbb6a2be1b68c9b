package dev.queencell.proxy.body;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.Interrupts;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The memory that request bodies take together. A body takes it as its bytes come, so that a client
 * which announces much and sends little holds little, and keeps it until its request is done. When
 * all is taken, one body at a time may go on without: so there is always one that ends and gives
 * its memory back. One that stands still is given up.
 *
 * <p>Small bodies are not counted: connections bound them. Thread-safe.
 */
public final class BodyMemory {
  /** The permits of a semaphore are ints; counted in units, they reach beyond 2 GiB. */
  private static final int UNIT_BYTES = 256;

  /** What a connection's own buffers hold anyway. */
  private static final int UNCOUNTED_BYTES_MAX = 16 * 1024;

  /** A body that has come so far is most likely to come whole, and is copied no more. */
  private static final int PROVEN_BYTES = 1024 * 1024;

  private static final int GROWTH = 8;

  private static final long WAIT_MS_MAX = 25_000;

  /** A body has so long, and a second more for each so many bytes. */
  private static final long READ_SECONDS = 15;

  private static final long BYTES_PER_SECOND_MIN = 64 * 1024;

  private final Semaphore free;
  private final Semaphore lastResort = new Semaphore(1, true);

  /**
   * @param bytes for all bodies but one
   */
  public BodyMemory(long bytes) {
    this.free = new Semaphore((int) Math.min(Integer.MAX_VALUE, bytes / UNIT_BYTES), true);
  }

  /** The memory of one request; for one thread at a time. */
  public final class Share implements AutoCloseable {
    private int units;
    private boolean unlimited;

    /**
     * Takes memory for so many bytes more, without waiting.
     *
     * @return false when there is none
     */
    public boolean tryTake(long bytes) {
      int more = units(bytes);
      boolean taken = more == 0 || free.tryAcquire(more);
      units += taken ? more : 0;
      return taken;
    }

    /** Whether it is the one that others may have to wait for. */
    public boolean isLastResort() {
      return unlimited;
    }

    private void take(long bytes) {
      if (unlimited || tryTake(bytes)) {
        return;
      }
      unlimited = Interrupts.await(() -> lastResort.tryAcquire(WAIT_MS_MAX, TimeUnit.MILLISECONDS));
      if (!unlimited) {
        throw HttpProblem.unavailable("too many request bytes in flight", "overloaded", null);
      }
    }

    private void giveBack(long bytes) {
      int less = Math.min(units, units(bytes));
      units -= less;
      free.release(less);
    }

    /** Gives back what is more than so many bytes take. */
    private void keep(long bytes) {
      int less = Math.max(0, units - units(bytes));
      units -= less;
      free.release(less);
    }

    @Override
    public void close() {
      free.release(units);
      units = 0;
      if (unlimited) {
        unlimited = false;
        lastResort.release();
      }
    }
  }

  public Share share() {
    return new Share();
  }

  /** Bytes that are not taken at this moment. */
  public long freeBytes() {
    return (long) free.availablePermits() * UNIT_BYTES;
  }

  /**
   * Reads a body.
   *
   * @param announced its length; -1 for unknown
   * @param bytesMax of a body whose length is unknown
   * @return the body, longer than {@code bytesMax} when there was more of it; shorter than
   *     announced when it broke off
   * @throws HttpProblem 503 when there was no memory for it in time
   * @throws IOException when the connection broke, or the body came to a stand
   */
  public byte[] read(InputStream in, long announced, long bytesMax, Share share)
      throws IOException {
    long whole = announced < 0 ? bytesMax + 1 : announced;
    var body = new byte[(int) Math.min(whole, UNCOUNTED_BYTES_MAX)];
    int length = 0;
    long startedNanos = System.nanoTime();
    while (length < whole) {
      if (length == body.length) {
        body = grown(body, whole, announced >= 0, share);
      }
      int read = in.read(body, length, body.length - length);
      if (read < 0) {
        break;
      }
      length += read;
      long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startedNanos);
      if (length < whole && seconds > READ_SECONDS + length / BYTES_PER_SECOND_MIN) {
        throw new IOException("the body comes too slowly");
      }
    }
    if (length == body.length) {
      return body;
    }
    var exact = Arrays.copyOf(body, length);
    share.keep(length);
    return exact;
  }

  private static byte[] grown(byte[] body, long whole, boolean isAnnounced, Share share) {
    long wanted = Math.min(whole, (long) GROWTH * body.length);
    if (body.length >= PROVEN_BYTES) {
      // Without an announcement the whole is what there may be at most.
      wanted = isAnnounced ? whole : Math.min(whole, 2L * body.length);
    }
    share.take(wanted);
    var larger = Arrays.copyOf(body, (int) wanted);
    share.giveBack(body.length);
    return larger;
  }

  private static int units(long bytes) {
    return bytes <= UNCOUNTED_BYTES_MAX ? 0 : (int) ((bytes + UNIT_BYTES - 1) / UNIT_BYTES);
  }
}
