package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.engine.MessageLimits.Redrive;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.RedriveHistory;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.storage.Rows.DeadLetterRow;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.push.Appends;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.Encryption;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueCharge;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueMinutes;
import java.util.List;

/**
 * Stores the messages that a consumer group gives up on as dead letters, in the current commit. A
 * caller checks {@link #isOverQuota}, gets the message to copy with {@link #reads}, calls {@link
 * #file}, and then completes the message in its cursor.
 *
 * <p>A message that the SQS consumers' group gives up on goes to the dead-letter queue (the
 * <em>target</em>) of its queue's redrive policy instead, if that queue takes it. A named group
 * keeps dead letters of its own, since the SQS consumers still get the message.
 */
public record DeadLetterFiling(
    OpenCommit commit,
    Encryption encryption,
    QueueDirectory directory,
    GrowthLimits growth,
    ColdReader reader,
    QueueMinutes history,
    Appends appends) {
  private static final int CAUSE_CHARS_MAX = 4_096;
  private static final String LAST_LEASE_EXPIRED =
      "Retries exhausted: the lease of the last delivery expired without an acknowledgement";

  /** The message that {@code reads} has found. A caller keeps this object between its tries. */
  public static final class Lookup {
    Segment segment;
    private long readOffset = -1; // The offset last read, so that a deleted one is not read again.
    private long measuredOffset = -1; // The offset whose size is cached in measuredBytes.
    private int measuredBytes;

    /** Whether the message was found; retention may have been faster. */
    public boolean holds(long offset) {
      return segment != null && segment.holds(offset);
    }

    public int bytes(long offset) {
      if (measuredOffset != offset) {
        measuredBytes = segment.frameAt(offset).sizeBytes();
        measuredOffset = offset;
      }
      return measuredBytes;
    }

    public Segment segment() {
      return segment;
    }
  }

  /** Whether the tenant is so far beyond its storage quota that it may get no dead letter. */
  public boolean isOverQuota(GroupCursor cursor) {
    return appends.quota().isFarOver(cursor.tenant());
  }

  /**
   * The cached segment of a message to be filed; null when it must be read. Also null once the
   * commit has copied too many bytes: the reader then waits for commits, which bounds their size.
   */
  public Segment cached(GroupCursor cursor, long offset) {
    boolean hasRoom = commit.copiedBytes() < OpenCommit.COPIED_BYTES_MAX;
    return hasRoom ? cursor.partition.cachedAt(offset) : null;
  }

  /**
   * Puts a message into the lookup. Returns true if that has started a database read; {@code then}
   * runs after it, and must call this again.
   */
  public boolean reads(Lookup lookup, GroupCursor cursor, long offset, Runnable then) {
    var cached = cached(cursor, offset);
    if (cached != null) {
      lookup.segment = cached;
    } else if (lookup.readOffset != offset) {
      reader.messages(
          cursor,
          List.of(offset),
          found -> {
            lookup.readOffset = offset;
            lookup.segment = found.getFirst();
            then.run();
          });
      return true;
    }
    return false;
  }

  /** Files a message, with a cause for the user and the failures that were counted for it. */
  public void file(GroupCursor cursor, Segment segment, long offset, String cause, int failures) {
    var partition = cursor.partition;
    var redrive = policyOf(cursor);
    if (redrive != null && redrive(cursor, redrive, segment, offset)) {
      return;
    }
    var frame = segment.frameAt(offset);
    var producer = frame.producer();
    var text = cause.replace('\0', ' '); // PostgreSQL's text can't hold NUL.
    var letter =
        new DeadLetterRow(
            commit.mintId(),
            partition.queue.id,
            partition.id,
            cursor.group.name,
            offset,
            frame.id(),
            frame.transactionId().toBytes(),
            encryption.encryptedIfRequired(frame.payload(), cursor.options()).toBytes(),
            text.substring(0, Math.min(text.length(), CAUSE_CHARS_MAX)),
            failures,
            segment.createdAtMicros(),
            frame.traceId(),
            producer == null ? null : producer.toBytes(),
            encryption.headersEncryptedIfRequired(frame.headers(), cursor.options()));
    commit.countCopiedBytes(letter.storedBytes());
    appends.quota().countStored(partition.queue.tenant(), letter.storedBytes());
    directory.file(partition, letter);
  }

  /** Files a message whose lease has expired too often; {@link LeaseExpiry} explains the counts. */
  public void fileExpired(
      GroupCursor cursor, Segment segment, long offset, int retries, int unanswered) {
    if (cursor.options().countsDeliveries()) {
      // Every expiry counts, and this one is not in retries.
      file(cursor, segment, offset, LAST_LEASE_EXPIRED, retries + 1);
    } else {
      var cause = "%d leases in a row expired without an acknowledgement".formatted(unanswered + 1);
      file(cursor, segment, offset, cause, Math.max(retries, unanswered) + 1);
    }
  }

  /**
   * The queue of a redrive; null when it is missing or takes none of a cursor's messages. A native
   * queue that has taken the name of a deleted SQS queue counts as missing, since SQS could not
   * read it.
   */
  public Queue redriveQueue(GroupCursor cursor, Redrive redrive) {
    var source = cursor.partition.queue;
    var queue = directory.find(source.tenant(), redrive.toQueue());
    boolean takes =
        queue != null
            && queue != source
            && queue.isSqs() == source.isSqs()
            && !queue.options().paused().pushes()
            && growth.planAdmitsCopy(queue, cursor.partition.name)
            && encryption.missingKeyRefusal(queue.options()) == null
            && encryption.missingKeyRefusal(source.options()) == null;
    if (!takes) {
      return null;
    }
    var name = redrivePartitionName(cursor.partition);
    boolean hasMemory =
        queue.partitions.containsKey(name)
            || growth.hasMemory(queue.tenant(), QueueCharge.ofPartition(queue, name));
    return hasMemory ? queue : null;
  }

  /** The redrive of the messages that a cursor gives up on; null for none. */
  public static Redrive policyOf(GroupCursor cursor) {
    return cursor.group.isQueueMode()
        ? Redrive.ofPolicy(cursor.partition.queue.key.name(), cursor.options().sqs())
        : null;
  }

  /**
   * Loads or creates the partition that a redrive appends to, since {@link #file} can't wait for a
   * read. True if the caller must wait, and {@code then} runs afterwards; false for a null redrive.
   */
  public boolean looksUpRedriveQueue(GroupCursor cursor, Redrive redrive, Runnable then) {
    var queue =
        redrive != null && needsLookup(cursor, redrive) ? redriveQueue(cursor, redrive) : null;
    if (queue != null) {
      var name = redrivePartitionName(cursor.partition);
      queue.lookUp(
          name,
          () -> {
            if (redriveQueue(cursor, redrive) == queue) { // It may have changed during the lookup.
              directory.findOrCreatePartition(queue, name);
            }
            then.run();
          });
    }
    return queue != null;
  }

  private boolean needsLookup(GroupCursor cursor, Redrive redrive) {
    var queue = directory.find(cursor.tenant(), redrive.toQueue());
    return queue != null && queue.needsLookup(redrivePartitionName(cursor.partition));
  }

  private static String redrivePartitionName(Partition from) {
    return RedriveHistory.partitionAfterMove(from.queue.key.name(), from.name);
  }

  /** Appends a message to a redrive's queue, for the caller to complete; false if it is refused. */
  public boolean redrive(GroupCursor cursor, Redrive redrive, Segment segment, long offset) {
    var target = redriveQueue(cursor, redrive);
    if (target == null || needsLookup(cursor, redrive)) {
      return false;
    }
    var source = cursor.partition.queue;
    var copy = redrive.moved().apply(received(cursor, segment, offset));
    appends.move(source, target, copy.id(), copy);
    var sqs = target.options().sqs();
    if (sqs != null && !sqs.hasTakenDeadLetters()) {
      directory.storeOptions(
          target, OptionsJson.withSqs(target.options(), sqs.takingDeadLetters()));
    }
    commit.countCopiedBytes(copy.contentBytes());
    history.add(source, QueueCount.DEAD_LETTERS, 1);
    return true;
  }

  private Received received(GroupCursor cursor, Segment segment, long offset) {
    var deliveries = cursor.status().deliveriesOf(segment, offset);
    var frame = segment.frameAt(offset);
    return new Received(
        new Received.Handle(cursor.partition.uuid(), offset, deliveries.leaseId()),
        cursor.partition.name,
        deliveries.count(),
        deliveries.firstMicros(),
        deliveries.createdAtMicros(),
        /* index= */ 0,
        frame,
        encryption.decrypted(frame.payload()),
        encryption.decrypted(frame.headers()),
        commit.timeline());
  }
}
