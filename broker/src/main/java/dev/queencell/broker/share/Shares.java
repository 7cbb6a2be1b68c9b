package dev.queencell.broker.share;

import dev.queencell.broker.share.HeapPlan.Part;
import dev.queencell.platform.HttpProblem;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Holds the memory budgets, semaphores and throttles that all tenants of a broker share. It
 * survives a reload of the broker's state, as responses in flight do. Thread-safe.
 */
public final class Shares {
  /** The default memory budget of responses. */
  public static final long RESPONSE_BYTES = HeapPlan.ofThisProcess().wholeBytes(Part.ANSWERS);

  /** A large response is aborted when its client reads nothing for this long. */
  public static final long STALL_MS_MAX = 30_000;

  private static final long CAPACITY_WAIT_MS_MAX = 5_000;
  private static final int READ_SESSIONS = 4;
  private static final long LONG_READ_NANOS = 60_000_000;
  private static final int LISTINGS = 32;
  private static final int LISTINGS_OF_ONE = 2;

  public final HeapPlan heap;

  /** The heap of responses, from their first database read until the client has received them. */
  public final TenantShares responses;

  public final WorkPace pace;

  /** The push responses that are delayed in a saturated cell. */
  public final PushHolds pushHolds;

  /** Permits for the database sessions of reads on request threads. */
  public final Permits sessions;

  /** Permits for building the responses of lists and searches. */
  public final Permits listings;

  // The sizes of the name caches; see HeapPlan.NAME_CACHE_BYTES.
  public final AtomicLong timerNameBytes = new AtomicLong();
  public final AtomicLong spooledNameBytes = new AtomicLong();

  private volatile long ledgerBytes;

  public Shares(long responseBytes) {
    this(HeapPlan.ofThisProcess(), responseBytes, System::nanoTime);
  }

  /** Creates the budgets for a given heap, with a given clock for timing long work. */
  public Shares(HeapPlan heap, long responseBytes, LongSupplier nanoTime) {
    this.heap = heap;
    pushHolds = new PushHolds(budget(Part.HELD_PUSHES));
    pace = new WorkPace(Runtime.getRuntime().availableProcessors(), nanoTime);
    sessions = new Permits(READ_SESSIONS, READ_SESSIONS - 1, pace, LONG_READ_NANOS);
    listings = new Permits(LISTINGS, LISTINGS_OF_ONE, pace);
    responses =
        new TenantShares(
            budget(Part.ANSWERS, responseBytes), "too many large responses are in flight");
  }

  /** Supplies the current size of a part of the heap. */
  public LongSupplier budget(Part part) {
    return budget(part, heap.wholeBytes(part));
  }

  /** Supplies the current size of a part whose full size is a setting. */
  public LongSupplier budget(Part part, long wholeBytes) {
    return () ->
        heap.bytes(part, wholeBytes, ledgerBytes + timerNameBytes.get() + spooledNameBytes.get());
  }

  /** Reports the ledger's current usage, to which all budgets adapt. */
  public void ledgerHolds(long bytes) {
    ledgerBytes = bytes;
  }

  /**
   * Reserves heap for a response: {@code bytesMax}, or less when the tenant is short of capacity.
   *
   * @throws HttpProblem 429 when not even {@code bytesMin} becomes free in time
   */
  public TenantShares.Share reserve(UUID tenant, long bytesMin, long bytesMax) {
    return responses
        .await(tenant, bytesMin, bytesMax, CAPACITY_WAIT_MS_MAX)
        .orElseThrow(responses::noCapacity);
  }
}
