package dev.queencell.broker.writer.push;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.PushOutcome.Failure;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The command for a push request: appends its messages, and returns an outcome for each.
 *
 * <p>Deduplication is exact within a partition and its time window. Each message is checked, in
 * order, against the earlier messages of the request, and against the window if the queue has one.
 * A key that is not in memory is read from the database first; the whole command waits for that
 * read and then restarts. A duplicate's outcome has its original's id, which may need a read too;
 * the response waits for those reads and for the commit.
 */
public final class PushCommand extends WriterCommand<List<PushOutcome>> {
  private static final int ITEM_OVERHEAD_BYTES = 128;

  private final Attempts attempts;
  private final QueueCaps caps;
  private final List<PushItem> items;
  private final PushOutcome[] outcomes;
  private final TransactionKey[] keys;

  /** For each item: the offset of its original in the deduplication window, or negative. */
  private long[] originalOffsets;

  private int unreadOriginals; // The reads of originals' ids that are under way.
  private boolean committed;

  /** The memory budget does not cover all new partitions, so each item is checked alone. */
  private boolean checksEachItem;

  /** Tracks the attempts of pushes that the proxy retries, so that only the latest appends. */
  public interface Attempts {
    /** The failure of a superseded item. Its cause keeps the item out of the spool. */
    Failure SUPERSEDED =
        new Failure(PushOutcome.Cause.REFUSED, "in_doubt", "another attempt has begun");

    /** The refusal of a superseded attempt, whose client has stopped waiting. */
    static EngineUnavailableException superseded() {
      return EngineUnavailableException.inDoubt(SUPERSEDED.text());
    }

    boolean isSuperseded(UUID tenant, PushItem item);
  }

  private record RequestKey(long partitionId, TransactionKey key) {}

  public PushCommand(UUID tenant, List<PushItem> items, QueueCaps caps, Attempts attempts) {
    super(tenant, CommandKind.PUSH);
    this.caps = caps;
    this.attempts = attempts;
    this.items = items;
    this.outcomes = new PushOutcome[items.size()];
    this.keys = new TransactionKey[items.size()];
    this.messages = items.size();
    for (int i = 0; i < keys.length; i++) {
      var item = items.get(i);
      bytes += bytesOf(item);
      keys[i] = key(item);
    }
  }

  public static long bytesOf(PushItem item) {
    return (long) item.contentBytes() + ITEM_OVERHEAD_BYTES;
  }

  /** An item's deduplication key; null when its id is yet to be minted, and so is unique. */
  private static TransactionKey key(PushItem item) {
    var key = Appends.key(item);
    return key == null && item.id() != null ? TransactionKey.of(item.id()) : key;
  }

  /** Spooled items were accepted earlier, so only the disk's higher watermark (2) stops them. */
  @Override
  public boolean lacksDiskSpace(Disk disk) {
    return disk.refuses(tenant)
        && (disk.marksPassed() == 2 || items.stream().anyMatch(item -> !item.wasSpooled()));
  }

  @Override
  public boolean settleForLess() {
    checksEachItem = true;
    return true;
  }

  public void process(
      CapCheck capCheck,
      Appends appends,
      QueueDirectory directory,
      GrowthLimits growth,
      ColdReader reader) {
    appends.quota().requireRoom(tenant, caps);
    long newHeapBytes = growth.bytesToAppend(tenant, items);
    if (!caps.isUnlimited() && !capCheck.admitUnlessReading(this, caps, Destination.of(items))) {
      return;
    }
    if (!checksEachItem) {
      growth.requireMemory(tenant, newHeapBytes);
    }
    originalOffsets = appends.originalsUnlessReading(this, items, keys);
    if (originalOffsets == null) {
      return;
    }
    Map<RequestKey, PushOutcome> appendedHere = new HashMap<>(0);
    Partition previous = null;
    // A request counts once for each of its queues, which most often is one.
    Map<Queue, Integer> earlierByQueue = new HashMap<>(0);
    int ofThisQueue = 0;
    for (int i = 0; i < outcomes.length; i++) {
      var item = items.get(i);
      if (checksEachItem && !fits(growth, item)) {
        outcomes[i] = PushOutcome.failed(item.transactionId(), PushOutcome.MEMORY_FULL);
        continue;
      }
      var partition = directory.findOrCreatePartition(tenant, item, previous);
      outcomes[i] = append(appends, reader, partition, item, appendedHere, i);
      if (previous != null && partition.queue != previous.queue) {
        earlierByQueue.merge(previous.queue, ofThisQueue, Integer::sum);
        ofThisQueue = 0;
      }
      ofThisQueue++;
      previous = partition;
    }
    if (!earlierByQueue.isEmpty()) {
      earlierByQueue.merge(previous.queue, ofThisQueue, Integer::sum);
      earlierByQueue.forEach(appends::countPushed);
    } else if (previous != null) {
      appends.countPushed(previous.queue, ofThisQueue);
    }
    finish(Arrays.asList(outcomes));
  }

  private boolean fits(GrowthLimits growth, PushItem item) {
    return item.wasSpooled()
        ? growth.hasMemoryForSpooled(tenant, item)
        : growth.hasMemoryFor(tenant, item);
  }

  private PushOutcome append(
      Appends appends,
      ColdReader reader,
      Partition partition,
      PushItem item,
      Map<RequestKey, PushOutcome> appendedHere,
      int index) {
    var cannotEncrypt = appends.missingKeyRefusal(partition.queue);
    if (cannotEncrypt != null) {
      return PushOutcome.failed(item.transactionId(), Failure.refused(cannotEncrypt));
    }
    var key = keys[index];
    if (attempts.isSuperseded(tenant, item)) {
      return item.wasSpooled() // The later attempt stores it, so the spool may drop it.
          ? new PushOutcome(Status.DUPLICATE, item.id(), item.transactionId())
          : PushOutcome.failed(item.transactionId(), Attempts.SUPERSEDED);
    }
    RequestKey requestKey = null;
    if (key != null && keys.length > 1) {
      requestKey = new RequestKey(partition.id, key);
      var first = appendedHere.get(requestKey);
      if (first != null) {
        return new PushOutcome(Status.DUPLICATE, first.messageId(), item.transactionId());
      }
    }
    if (originalOffsets[index] >= 0) {
      return duplicate(reader, partition, item, originalOffsets[index], index);
    }
    var refusal = item.wasSpooled() ? null : refusalOf(appends, partition.queue, item);
    if (refusal != null) {
      return PushOutcome.failed(item.transactionId(), refusal);
    }
    var id = appends.append(partition, item.id(), item, null, key);
    var outcome = new PushOutcome(Status.QUEUED, id, item.transactionId());
    if (requestKey != null) {
      appendedHere.put(requestKey, outcome);
    }
    return outcome;
  }

  private static Failure refusalOf(Appends appends, Queue queue, PushItem item) {
    var blocking = queue.delayRefusal(item);
    if (blocking != null) {
      return Failure.badRequest(blocking);
    }
    var expiresFirst = queue.retention().delayRefusal(item.delaySeconds());
    if (expiresFirst != null) {
      return Failure.badRequest(expiresFirst);
    }
    if (queue.options().paused().pushes()) {
      return PushOutcome.QUEUE_PAUSED;
    }
    var full = queue.options().backPressure() ? PushOutcome.BACK_PRESSURE : PushOutcome.QUEUE_FULL;
    return appends.isFull(queue) ? full : null;
  }

  private PushOutcome duplicate(
      ColdReader reader, Partition partition, PushItem item, long offset, int index) {
    var id = partition.idInMemory(offset);
    if (id == null) {
      unreadOriginals++;
      reader.messageId(
          partition,
          offset,
          found -> {
            outcomes[index] = duplicate(item, found);
            unreadOriginals--;
            completeIfReady();
          });
    }
    return duplicate(item, id == null ? PushOutcome.UNKNOWN_ID : id); // The read replaces it.
  }

  /** A message that an earlier attempt stored counts as queued, and is billed now. */
  private static PushOutcome duplicate(PushItem item, UUID original) {
    var status = PushTag.isOwn(item, original) ? Status.QUEUED : Status.DUPLICATE;
    return new PushOutcome(status, original, item.transactionId());
  }

  @Override
  public void respond() {
    committed = true;
    completeIfReady();
  }

  private void completeIfReady() {
    if (committed && unreadOriginals == 0) {
      super.respond();
    }
  }

  @Override
  public void refuse(EngineUnavailableException why) {
    // A durable push waits only for the ids of originals, and must not be sent again.
    if (!committed) {
      super.refuse(why);
    }
  }

  @Override
  public void failAsRejected() {
    future.complete(PushOutcome.allFailed(items, PushOutcome.REFUSED));
  }

  @Override
  public void namePartitions(PartitionNames names) {
    items.forEach(names::addOf);
  }
}
