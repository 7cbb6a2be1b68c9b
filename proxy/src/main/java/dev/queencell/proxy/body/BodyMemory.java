package dev.queencell.proxy.body;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import dev.queencell.platform.share.FairQueue;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the total heap that request bodies use in the proxy. A body reserves memory as its bytes
 * arrive, so a client that declares a large body and sends little holds little. The memory is
 * released when the request ends.
 *
 * <p>Tenants share the memory as a {@link Budget} (each may hold at most as much as stays free), so
 * stalled uploads delay only their own tenant. A body that gets no memory waits. Tenants take turns
 * to let one waiting body reserve all that it still needs from a separate <em>overflow</em> pool.
 * So some body can always finish and free its memory, and a slow one does not block the others. A
 * stalled upload times out.
 *
 * <p>Tiny bodies are not counted: the connection limit bounds them. Thread-safe.
 */
public final class BodyMemory {
  /** A body up to this size is not counted: the heap per connection allows for it. */
  public static final int UNCOUNTED_BYTES_MAX = 2 * 1024;

  private static final int FIRST_BYTES = 16 * 1024;

  /** After this many bytes a body reserves all its memory at once, and is not copied again. */
  private static final int PROVEN_BYTES = 1024 * 1024;

  private static final int GROWTH = 8;
  private static final long WAIT_MS_MAX = 20_000;

  /** The time for reading a body, plus a second for each {@link #BYTES_PER_SECOND_MIN} read. */
  private static final long READ_SECONDS = 15;

  private static final long BYTES_PER_SECOND_MIN = 64 * 1024;

  private final long waitMsMax;
  private final LongSupplier overflow;

  // Guarded by this object's monitor.
  private final Budget<String> budget;
  private long overflowUsedBytes;

  /** The waiting bodies. One in the overflow stays first in its tenant's queue until it ends. */
  private final FairQueue<String, Share> waiting = new FairQueue<>(share -> share.tenant);

  /** Takes the sizes of the budget and of the overflow. The overflow always admits one body. */
  public BodyMemory(long bytes, LongSupplier overflow) {
    this(bytes, overflow, WAIT_MS_MAX);
  }

  BodyMemory(long bytes, LongSupplier overflow, long waitMsMax) {
    this.budget = new Budget<>(bytes);
    this.overflow = overflow;
    this.waitMsMax = waitMsMax;
  }

  /** The body memory that one request has reserved. For one thread at a time. */
  public final class Share implements AutoCloseable {
    private String tenant;
    private long heldBytes;
    private boolean overflows;
    private long overflowBytes;
    private long waitLeftNs = TimeUnit.MILLISECONDS.toNanos(waitMsMax);

    /** Only the time spent reading counts against the client; a wait for memory does not. */
    private long readingNs;

    private Share(String tenant) {
      this.tenant = tenant;
    }

    /**
     * Reserves more memory without waiting.
     *
     * @return false when the tenant's budget does not allow it
     */
    public boolean tryTake(long bytes) {
      return bytes <= UNCOUNTED_BYTES_MAX || grant(this, bytes);
    }

    /** Whether this body is in the overflow, or more than a quarter of the budget is taken. */
    public boolean isShort() {
      return overflows || budget.free() < budget.capacity() / 4 * 3;
    }

    /** Lowers the time that all further waits for memory may take together. */
    public void waitAtMost(long leftMs) {
      waitLeftNs = Math.min(waitLeftNs, TimeUnit.MILLISECONDS.toNanos(leftMs));
    }

    /** How long the client took to send the body. */
    public long readingMs() {
      return TimeUnit.NANOSECONDS.toMillis(readingNs);
    }

    /** Charges the reserved memory to another tenant from now on. */
    public void passTo(String owner) {
      if (heldBytes > 0) {
        synchronized (BodyMemory.this) {
          budget.giveBack(tenant, heldBytes);
          budget.take(owner, heldBytes);
          BodyMemory.this.notifyAll();
        }
      }
      tenant = owner;
    }

    /** Reserves more memory, and may wait for it; throws 503 on timeout. */
    public void take(long bytes) {
      take(bytes, bytes);
    }

    private void take(long bytes, long restBytes) {
      if (!overflows && !tryTake(bytes) && !Interrupts.await(() -> await(this, bytes, restBytes))) {
        throw HttpProblem.unavailable("too many request bytes in flight", "overloaded", null);
      }
    }

    @Override
    public void close() {
      if (heldBytes > 0 || overflows) {
        release(this);
      }
    }
  }

  /** Creates an empty reservation for a request. */
  public Share share(String tenant) {
    return new Share(tenant);
  }

  public BudgetUse use() {
    return budget.use();
  }

  /** The size of a body for which a tenant would not have to wait now. */
  public synchronized long availableBytes(String tenant) {
    return overflowUsedBytes == 0 ? Long.MAX_VALUE : Math.max(0, budget.available(tenant));
  }

  public long freeBytes() {
    return budget.free();
  }

  private synchronized boolean grant(Share share, long bytes) {
    boolean granted = budget.tryTake(share.tenant, bytes);
    share.heldBytes += granted ? bytes : 0;
    return granted;
  }

  /** Waits for bytes of the budget, or for the body's rest in the overflow; false on timeout. */
  private synchronized boolean await(Share share, long bytes, long rest)
      throws InterruptedException {
    long endNs = System.nanoTime() + share.waitLeftNs;
    share.overflowBytes = rest;
    waiting.add(share);
    try {
      while (!grant(share, bytes)) {
        if (fitsOverflow(share) && share.equals(waiting.peek(this::fitsOverflow))) {
          overflowUsedBytes += share.overflowBytes;
          share.overflows = true;
          return true;
        }
        long leftNs = endNs - System.nanoTime();
        if (leftNs <= 0) {
          return false;
        }
        TimeUnit.NANOSECONDS.timedWait(this, leftNs);
      }
      return true;
    } finally {
      share.waitLeftNs = endNs - System.nanoTime();
      if (!share.overflows) {
        waiting.remove(share);
      }
      notifyAll();
    }
  }

  private boolean fitsOverflow(Share share) {
    long freeBytes = overflow.getAsLong() - overflowUsedBytes;
    return !share.overflows && (overflowUsedBytes == 0 || share.overflowBytes <= freeBytes);
  }

  /** Shrinks a reservation to the given size. */
  private synchronized void keep(Share share, long bytes) {
    if (share.heldBytes > bytes) {
      budget.giveBack(share.tenant, share.heldBytes - bytes);
      share.heldBytes = bytes;
      notifyAll();
    }
  }

  private synchronized void release(Share share) {
    keep(share, 0);
    if (share.overflows) {
      share.overflows = false;
      overflowUsedBytes -= share.overflowBytes;
      waiting.poll(share::equals);
      notifyAll();
    }
  }

  /**
   * Reads a body.
   *
   * @param announced the declared length; -1 for unknown
   * @param bytesMax the limit for a body of unknown length
   * @return the body; longer than {@code bytesMax} if it exceeds the limit, shorter than declared
   *     if it ended early
   * @throws HttpProblem 503 when no memory became free in time
   * @throws IOException when the connection failed, or the upload stalled
   */
  public byte[] read(InputStream in, long announced, long bytesMax, Share share)
      throws IOException {
    long whole = announced < 0 ? bytesMax + 1 : announced;
    var body = new byte[0];
    int length = 0;
    while (length < whole) {
      if (length == body.length) {
        body = grown(body, whole, announced >= 0, share);
      }
      long startedNs = System.nanoTime();
      int read = in.read(body, length, body.length - length);
      share.readingNs += System.nanoTime() - startedNs;
      if (read < 0) {
        break;
      }
      length += read;
      long seconds = TimeUnit.NANOSECONDS.toSeconds(share.readingNs);
      if (length < whole && seconds > READ_SECONDS + length / BYTES_PER_SECOND_MIN) {
        throw new SocketTimeoutException("the request body arrives too slowly");
      }
    }
    if (length < body.length) {
      body = Arrays.copyOf(body, length);
      keep(share, length);
    }
    return body;
  }

  private byte[] grown(byte[] body, long whole, boolean isAnnounced, Share share) {
    // For a chunked body the whole is only an upper bound, so the buffer doubles.
    long proven = isAnnounced ? whole : 2L * body.length;
    long next = body.length >= PROVEN_BYTES ? proven : (long) GROWTH * body.length;
    long wanted = Math.min(whole, Math.max(FIRST_BYTES, next));
    share.take(wanted - body.length, whole - body.length);
    return Arrays.copyOf(body, (int) wanted);
  }
}
