package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.ReadPosition;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Segment;
import java.util.UUID;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/**
 * Read-only questions about a cursor, for group status, message lookups, seeks and dead letters.
 * Spans and jobs each have an implementation, so callers need not know how a queue delivers. The
 * default methods answer for spans, which have no open messages.
 */
public interface CursorStatus {

  /**
   * A snapshot of the message whose age is reported as the group's lag: its oldest uncompleted one.
   * A {@code shared} queue keeps no order, so there a due message is preferred to a waiting one.
   *
   * @param offset the partition's end if the group has completed all messages
   * @param dueMicros when the message is due; 0 if that needs a read of its segment
   * @param sinceMicros when it was written, or in a shared queue its delay's end; 0 unless open
   * @param attempts its deliveries that count as attempts, like {@code Deliveries.count}
   * @param failures its failures that count towards {@code retryLimit}
   * @param retryInNanos the time left of the queue's {@code retryDelay} after a failure; else 0
   * @param postponedUntilMicros when its postponement ends or ended, if it never failed and has not
   *     been delivered since; else 0
   * @param limited a limit of the partition, or the bound of open messages, holds messages back
   */
  record Head(
      long offset,
      long dueMicros,
      long sinceMicros,
      Hold hold,
      int attempts,
      int failures,
      long retryInNanos,
      long postponedUntilMicros,
      boolean limited) {
    /** A message that no consumer has had, and whose times only its segment can tell. */
    public static Head undelivered(long offset, boolean limited) {
      return new Head(offset, 0, 0, Hold.NONE, 0, 0, 0, 0, limited);
    }
  }

  /** A head's lease. {@code holder} is null after a crash; {@code leasedAtMicros} 0 for a span. */
  record Hold(UUID leaseId, Caller holder, long leasedAtMicros, long leftNanos) {
    public static final Hold NONE = new Hold(null, null, 0, 0);
  }

  /** How often a message was delivered, and when first; {@code leaseId} is null if unleased. */
  record Deliveries(int count, long firstMicros, UUID leaseId, long createdAtMicros) {}

  /** An open message, with when it was written or, until its first attempt, when it is due. */
  record Oldest(long sinceMicros, Head head) {}

  Head head();

  /**
   * The open message with the lowest offset, such as a retry that later messages have overtaken.
   * Null if there is none, or if it is the head, unless that awaits a retry in a shared queue.
   */
  default Oldest oldestBeside(Head head) {
    return null;
  }

  /** Where jobs keep no order, an old open one that was delivered most often; or null. */
  default Oldest mostDelivered() {
    return null;
  }

  /** When the first deferred message fell due; {@code Long.MAX_VALUE} while none is due. */
  default long deferredDueMicros() {
    return Long.MAX_VALUE;
  }

  /** A snapshot from which browsing derives the status of each message. */
  ReadPosition position();

  /**
   * The state of the job at an offset: {@code undelivered} if the group has not reached it, and
   * null if only its row can tell. A dead letter is finished.
   */
  JobState stateAt(long offset, JobState undelivered, long nowMicros);

  boolean wasDelivered();

  /** The last offset that pops have reached, by which a seek knows whether it goes back. */
  long passedByPops();

  /** Adds the offsets of all open messages, also of those that are only in rows. */
  default void addOpenOffsets(Roaring64NavigableMap offsets) {}

  /** Whether a user may give up on the message at an offset, and make it a dead letter. */
  boolean mayGiveUp(long offset);

  /** The deliveries of a message in a segment. Only an open message has had any. */
  default Deliveries deliveriesOf(Segment segment, long offset) {
    return new Deliveries(0, 0, null, segment.createdAtMicros());
  }

  int failuresOf(long offset); // Those that count towards retryLimit.
}
