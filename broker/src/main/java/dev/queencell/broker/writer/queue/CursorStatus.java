package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.engine.ReadPosition;
import dev.queencell.broker.store.Caller;
import dev.queencell.broker.store.Segment;
import java.util.UUID;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/** What a consumer group's cursor shows to lists, lookups and dead letters. Changes nothing. */
public interface CursorStatus {

  /**
   * A snapshot of the group's oldest uncompleted message in the partition, and of its delivery,
   * from which lag and status are reported. Without order, a due message goes before a waiting one.
   *
   * @param offset the message's; the partition's end if the group has completed all
   * @param dueMicros when the message is due; 0 if that needs a read of its segment
   * @param sinceMicros when it was written, or without order when its delay ends; 0 unless open
   * @param attempts its deliveries that count as attempts, like {@code Deliveries.count}
   * @param failures its failures that count towards {@code retryLimit}
   * @param retryInNanos the time left of the queue's {@code retryDelay} after a failure; else 0
   * @param postponedUntilMicros the end of the postponement of an open message that has not failed,
   *     until its next delivery; else 0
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

  /** The lowest open message, or null. If it is the head, only a retry without order is given. */
  default Oldest oldestBeside(Head head) {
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

  /** Whether messages have been handed to the group here. */
  boolean wasDelivered();

  /** The last offset that pops have passed; jobs that the cursor deferred by itself don't count. */
  long passedByPops();

  /** Adds the offsets of all open messages, also of those that are only in rows. */
  default void addOpenOffsets(Roaring64NavigableMap offsets) {}

  /** Whether a user may give up on the message at an offset, and make it a dead letter. */
  boolean mayGiveUp(long offset);

  /** The deliveries of a message in a segment. Only an open message has had any. */
  default Deliveries deliveriesOf(Segment segment, long offset) {
    return new Deliveries(0, 0, null, segment.createdAtMicros());
  }

  /** The failures of a message that count towards {@code retryLimit}. */
  int failuresOf(long offset);
}
