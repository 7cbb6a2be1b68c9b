package dev.queencell.broker.writer.push;

import dev.queencell.broker.writer.queue.Group;
import java.util.HashMap;
import java.util.Map;

/**
 * Computes the rate limit that {@link Overload} applies to one queue's producers, from the messages
 * that are appended and those that each consumer group takes.
 *
 * <p>A pop is <em>late</em> if its first message has long been due. A <em>saturated</em> broker
 * lacks CPU or writer time. A group <em>falls behind</em> when its backlog has grown since its pops
 * became late. A group that drains an old backlog is late, but does not fall behind. While a group
 * falls behind in a saturated broker, the limit follows the group's delivery rate, and keeps a
 * short backlog: that fills the pops' batches, and leaves no CPU idle. Otherwise the limit rises,
 * so consumers that are slow by themselves throttle no producer.
 */
final class QueueFlow {
  /** The growth of a backlog that counts, in seconds of the group's deliveries and in messages. */
  private static final double GROWTH_SECONDS = 0.25;

  private static final int GROWTH_MESSAGES_MIN = 100;

  /** A group without a late pop for so long has caught up or stopped; no producer waits for it. */
  private static final long INACTIVE_NANOS = 2_000_000_000L;

  /** The time in which the rate corrects a backlog that is too long or too short. */
  private static final double CORRECTION_SECONDS = 1;

  /** Producers get at least this part of what a group takes; the rest drains the backlog. */
  private static final double DRAIN_FACTOR = 0.8;

  /** The most that one review takes off the rate. */
  private static final double CUT_FACTOR = 0.7;

  private static final double RISE_FACTOR = 1.25;

  private static final double MESSAGES_PER_SECOND_MIN = 50;

  /** After this many reviews in a row without saturation, the rate rises faster. */
  private static final int UNSATURATED_REVIEWS = 3;

  private static final double FAST_RISE_FACTOR = 2;

  /** A limit of this multiple of the push rate throttles nothing, and is lifted. */
  private static final double SLACK_FACTOR = 2;

  private static final double UNLIMITED = Double.POSITIVE_INFINITY;

  /** The delivery rate and backlog growth of a consumer group whose pops have been late. */
  private static final class Reader {
    long taken; // Messages since the last review.
    double takenPerSecond = Double.NaN; // Smoothed; NaN before the first review.

    long growth; // The messages by which the backlog has grown.

    boolean lateSinceReview;
    long lateAtNanos;

    void review(long appended, double seconds) {
      boolean caughtUp = taken > 0 && !lateSinceReview;
      growth = caughtUp ? 0 : Math.max(0, growth + appended - taken);
      takenPerSecond = smoothed(takenPerSecond, taken / seconds);
      taken = 0;
      lateSinceReview = false;
    }

    boolean fallsBehind() {
      return growth > growthAllowed();
    }

    /** The rate of pushes that brings the growth to what is allowed, and keeps it there. */
    double steadyRate() {
      double correction = (growthAllowed() - growth) / CORRECTION_SECONDS;
      return Math.max(DRAIN_FACTOR * takenPerSecond, takenPerSecond + correction);
    }

    private double growthAllowed() {
      return Math.max(GROWTH_MESSAGES_MIN, GROWTH_SECONDS * takenPerSecond);
    }
  }

  private final Map<Group, Reader> readers = new HashMap<>(2);
  private long appended; // Messages since the last review.
  private double appendedPerSecond = Double.NaN;

  /** The messages a second that producers may push. */
  double limit = UNLIMITED;

  private int unsaturatedReviews;

  void appended(int messages) {
    appended += messages;
  }

  void taken(Group group, int messages, boolean late, long nanoTime) {
    var reader = late ? readers.computeIfAbsent(group, _ -> new Reader()) : readers.get(group);
    if (reader != null) {
      reader.taken += messages;
      if (late) {
        reader.lateSinceReview = true;
        reader.lateAtNanos = nanoTime;
      }
    }
  }

  /**
   * Sets the limit by what has happened since the last review. A {@code heavy} queue causes a large
   * part of all pushes; {@code holding} says that responses to its pushes are being delayed.
   */
  void review(double seconds, long nanoTime, boolean saturated, boolean heavy, boolean holding) {
    readers.values().removeIf(reader -> nanoTime - reader.lateAtNanos > INACTIVE_NANOS);
    double slowestRate = UNLIMITED;
    for (var reader : readers.values()) {
      reader.review(appended, seconds);
      if (reader.fallsBehind() || (holding && reader.growth > 0)) { // Once held, any growth counts.
        slowestRate = Math.min(slowestRate, reader.steadyRate());
      }
    }
    appendedPerSecond = smoothed(appendedPerSecond, appended / seconds);
    appended = 0;
    unsaturatedReviews = saturated ? 0 : unsaturatedReviews + 1;
    if (saturated && heavy && slowestRate != UNLIMITED) {
      double cut = CUT_FACTOR * Math.min(limit, appendedPerSecond);
      limit = Math.max(MESSAGES_PER_SECOND_MIN, Math.max(cut, slowestRate));
    } else if (!holding && limit > SLACK_FACTOR * appendedPerSecond) {
      limit = UNLIMITED;
    } else {
      limit *= unsaturatedReviews < UNSATURATED_REVIEWS ? RISE_FACTOR : FAST_RISE_FACTOR;
    }
  }

  private static double smoothed(double before, double now) {
    return Double.isNaN(before) ? now : (before + now) / 2;
  }

  boolean isSlowed() {
    return limit != UNLIMITED;
  }

  /** Whether no group is late and no limit is set, so that the queue needs no more reviews. */
  boolean isCalm() {
    return readers.isEmpty() && !isSlowed();
  }
}
