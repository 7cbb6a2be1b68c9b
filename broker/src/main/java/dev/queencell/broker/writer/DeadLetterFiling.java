package dev.queencell.broker.writer;

import dev.queencell.broker.engine.MessageTerms.Redrive;
import dev.queencell.broker.store.Frames;
import dev.queencell.broker.store.Rows.DeadLetterRow;
import dev.queencell.broker.store.Segment;
import java.util.List;

/**
 * The message that a group gives up on: it is looked for first, in memory or in PostgreSQL, then
 * filed as a dead letter with the open commit. Used by the writer's thread, for one message at a
 * time.
 *
 * <p>A message that the SQS consumers' group gives up on goes to the dead-letter queue of its
 * queue's redrive policy instead, if that queue takes it. A named group keeps dead letters of its
 * own, since the SQS consumers still get the message.
 */
final class DeadLetterFiling {
  private static final int CAUSE_CHARS_MAX = 4_096;

  private Segment segment;
  private long readOffset = -1;
  private long measuredOffset = -1;
  private int measuredBytes;

  /** Looks for the message; true when it must be read, after which {@code then} runs. */
  boolean reads(Deliveries delivery, GroupCursor cursor, long offset, Runnable then) {
    var cached = cursor.partition.cachedAt(offset);
    if (cached != null) {
      segment = cached;
    } else if (readOffset != offset) {
      delivery.reader.messages(
          cursor,
          List.of(offset),
          found -> {
            readOffset = offset;
            segment = found.getFirst();
            then.run();
          });
      return true;
    }
    return false;
  }

  /** Whether the message was found; retention may have been faster. */
  boolean holds(long offset) {
    return segment != null && segment.holds(offset);
  }

  /** The size of the message that was found. */
  int bytes(long offset) {
    if (measuredOffset != offset) {
      var frames = new Frames.Reader(segment.frames());
      frames.skip((int) (offset - segment.base()));
      measuredBytes = frames.skipOne();
      measuredOffset = offset;
    }
    return measuredBytes;
  }

  /** Files the message, with a cause for people and the failures that were counted for it. */
  void file(Deliveries delivery, GroupCursor cursor, long offset, String cause, int failures) {
    file(delivery, cursor, segment, offset, cause, failures);
  }

  /** The same for a message whose segment is at hand. */
  static void file(
      Deliveries delivery,
      GroupCursor cursor,
      Segment segment,
      long offset,
      String cause,
      int failures) {
    var commit = delivery.commit;
    var partition = cursor.partition;
    var redrive = Redrive.ofPolicy(partition.queue.key.name(), partition.queue.options.sqs());
    if (redrive != null
        && cursor.group.isQueueMode()
        && delivery.chores.redrive(cursor, redrive, segment, offset)) {
      return;
    }
    var frame = segment.frameAt(offset);
    var producer = frame.producer();
    delivery.directory.file(
        partition,
        new DeadLetterRow(
            commit.mint(),
            partition.queue.id,
            partition.id,
            cursor.group.name,
            offset,
            frame.id(),
            frame.transactionId().toBytes(),
            commit.encryption.moved(frame.payload(), partition.queue.options).toBytes(),
            storable(cause),
            failures,
            segment.createdAtMicros(),
            frame.traceId(),
            producer == null ? null : producer.toBytes(),
            commit.encryption.movedHeaders(frame.headers(), partition.queue.options)));
    delivery.history.deadLettered(partition.queue);
  }

  /** PostgreSQL's text can't hold NUL; a cause longer than this helps nobody. */
  private static String storable(String cause) {
    var text = cause.replace('\0', ' ');
    return text.length() <= CAUSE_CHARS_MAX ? text : text.substring(0, CAUSE_CHARS_MAX);
  }
}
