package dev.queencell.broker.share;

import dev.queencell.broker.share.HeapPlan.Part;
import dev.queencell.platform.HttpProblem;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** What the tenants of one broker share. Outlives terms, as answers under way do. Thread-safe. */
public final class Shares {
  /** The default budget of answers. */
  public static final long RESPONSE_BYTES = HeapPlan.ofThisProcess().wholeBytes(Part.ANSWERS);

  /** A large answer of which its client takes nothing for so long is cut. */
  public static final long STALL_MS_MAX = 30_000;

  private static final long CAPACITY_WAIT_MS_MAX = 5_000;
  private static final int READ_SESSIONS = 4;
  private static final int LISTINGS = 32;
  private static final int LISTINGS_OF_ONE = 2;

  public final HeapPlan heap;

  /** Answers from their first read until their client has taken them. */
  public final TenantShares responses;

  public final WorkPace pace;

  /** The answers to pushes that are held in a full cell. */
  public final PushHolds pushHolds;

  /** The sessions for reads on the threads of requests. */
  public final Permits sessions;

  /** Lists and searches while their answers are put together. */
  public final Permits listings;

  // What the caches of names hold; see HeapPlan.NAME_CACHE_BYTES.
  public final AtomicLong timerNameBytes = new AtomicLong();
  public final AtomicLong spooledNameBytes = new AtomicLong();

  private volatile long ledgerBytes;

  public Shares(long responseBytes) {
    this(HeapPlan.ofThisProcess(), responseBytes, System::nanoTime);
  }

  /** Shares of another heap, which measure long work by another clock. */
  public Shares(HeapPlan heap, long responseBytes, LongSupplier nanoTime) {
    this.heap = heap;
    pushHolds = new PushHolds(budget(Part.HELD_PUSHES));
    pace = new WorkPace(Runtime.getRuntime().availableProcessors(), nanoTime);
    sessions = new Permits(READ_SESSIONS, READ_SESSIONS - 1, pace);
    listings = new Permits(LISTINGS, LISTINGS_OF_ONE, pace);
    responses =
        new TenantShares(
            budget(Part.ANSWERS, responseBytes), "too many large responses are in flight");
  }

  /** Tells the present size of a part of the heap. */
  public LongSupplier budget(Part part) {
    return budget(part, heap.wholeBytes(part));
  }

  /** The same for a part whose whole size is a setting. */
  public LongSupplier budget(Part part, long wholeBytes) {
    return () ->
        heap.bytes(part, wholeBytes, ledgerBytes + timerNameBytes.get() + spooledNameBytes.get());
  }

  /** Lets all budgets follow the bytes that the ledger holds now. */
  public void ledgerHolds(long bytes) {
    ledgerBytes = bytes;
  }

  /**
   * Reserves heap for an answer: {@code bytesMax}, or less when the tenant's room gets short.
   *
   * @throws HttpProblem 429 when no room for {@code bytesMin} comes in time
   */
  public TenantShares.Share reserve(UUID tenant, long bytesMin, long bytesMax) {
    return responses
        .await(tenant, bytesMin, bytesMax, CAPACITY_WAIT_MS_MAX)
        .orElseThrow(responses::noCapacity);
  }
}
