package dev.queencell.broker.engine.rule;

import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.StoredSize;

/**
 * A queue's retention periods, derived from its options. Zero means forever. Retention deletes
 * whole segments (batches of messages).
 *
 * @param ageSeconds segments older than this are deleted, consumed or not
 * @param waitSeconds the same for {@code maxWaitTimeSeconds}, which applies even without {@code
 *     retentionEnabled}
 * @param completedSeconds segments older than this are deleted once every group has completed them
 * @param hashSeconds how long a deduplication key is kept
 */
public record RetentionPolicy(
    int ageSeconds, int waitSeconds, int completedSeconds, int hashSeconds) {

  /** An acknowledgement finds its message for at least this long. */
  private static final int HASH_SECONDS_MIN = 900;

  public static RetentionPolicy of(QueueOptions options) {
    boolean on = options.retentionEnabled();
    int age = on ? options.retentionSeconds() : 0;
    int wait = options.maxWaitTimeSeconds();
    int completed = options.completedRetentionSeconds();
    // A plan's default retention exists to save space, so it does not prolong the keys' life.
    int chosen = completed == options.defaultRetentionSeconds() ? 0 : completed;
    return new RetentionPolicy(
        age,
        wait,
        on ? completed : 0,
        Math.max(HASH_SECONDS_MIN, Math.max(options.dedupWindowSeconds(), chosen)));
  }

  /** The age at which segments are deleted, consumed or not. */
  public int allSeconds() {
    return smallestPositive(ageSeconds, waitSeconds);
  }

  /** The lowest age at which a segment may be deleted; 0 for never. */
  public int firstSeconds() {
    return smallestPositive(allSeconds(), completedSeconds);
  }

  /** How a queue with this policy and these options is charged for storage. */
  public StoredSize storedSize(QueueOptions options) {
    return new StoredSize(options.dedupWindowSeconds() > 0 ? hashSeconds * 1_000_000L : 0);
  }

  /** The ring of table slots for new segments; null for the slot that is never truncated. */
  public Ring segmentRing() {
    return firstSeconds() == 0 ? null : Ring.of(Ring.Kind.SEGMENTS, firstSeconds());
  }

  /** The ring of table slots for new keys; null for the slot that is never truncated. */
  public Ring hashRing() {
    return Ring.of(Ring.Kind.HASHES, hashSeconds);
  }

  private static int smallestPositive(int a, int b) {
    return a == 0 || b == 0 ? Math.max(a, b) : Math.min(a, b);
  }

  /** Why a delay is refused: the message would be deleted before it is due. Null if it is valid. */
  public String delayRefusal(int delaySeconds) {
    int kept = allSeconds();
    return kept == 0 || delaySeconds < kept
        ? null
        : "delaySeconds must be less than %d seconds, which is the queue's retention"
            .formatted(kept);
  }
}
