package dev.queencell.broker.share;

import dev.queencell.platform.HttpProblem;
import java.util.UUID;
import java.util.function.LongSupplier;

/** What the tenants of one broker share. Outlives terms, as answers under way do. Thread-safe. */
public final class Shares {
  /** The default budget of answers. */
  public static final long ANSWER_BYTES = Runtime.getRuntime().maxMemory() / 8;

  /** A large answer of which its client takes nothing for so long is cut. */
  public static final long STALL_MS_MAX = 30_000;

  private static final long ROOM_WAIT_MS_MAX = 5_000;
  private static final int READ_SESSIONS = 4;
  private static final int LISTINGS = 32;
  private static final int LISTINGS_OF_ONE = 2;

  /** Answers from their first read until their client has taken them. */
  public final TenantShares answers;

  public final WorkPace pace;

  /** The answers to pushes that are held in a full cell. */
  public final PushHolds pushHolds = new PushHolds(Runtime.getRuntime().maxMemory() / 8);

  /** The sessions for reads on the threads of requests. */
  public final Turns sessions;

  /** Lists and searches while their answers are put together. */
  public final Turns listings;

  public Shares(long answerBytes) {
    this(answerBytes, System::nanoTime);
  }

  /** Shares that measure long work by another clock. */
  public Shares(long answerBytes, LongSupplier nanoTime) {
    pace = new WorkPace(Runtime.getRuntime().availableProcessors(), nanoTime);
    sessions = new Turns(READ_SESSIONS, READ_SESSIONS - 1, pace);
    listings = new Turns(LISTINGS, LISTINGS_OF_ONE, pace);
    answers = new TenantShares(answerBytes, "too many large answers are under way");
  }

  /**
   * Reserves heap for an answer: {@code bytesMax}, or less when the tenant's room gets short.
   *
   * @throws HttpProblem 429 when no room for {@code bytesMin} comes in time
   */
  public TenantShares.Share reserve(UUID tenant, long bytesMin, long bytesMax) {
    return answers.await(tenant, bytesMin, bytesMax, ROOM_WAIT_MS_MAX).orElseThrow(answers::noRoom);
  }
}
