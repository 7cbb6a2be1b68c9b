package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.WorkKind;
import dev.queencell.broker.rule.DedupWindow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Appends the items of one request.
 *
 * <p>Deduplication, exact within (partition, window), in the order of the items: against the
 * request's own earlier items always, against the window when the queue has one. Where memory does
 * not know a key it is read first; the whole work waits for that and then starts anew, in order.
 */
public final class PushWork extends WriterWork {
  private static final int ITEM_OVERHEAD_BYTES = 128;

  final List<PushItem> items;
  final CompletableFuture<List<PushOutcome>> future = new CompletableFuture<>();
  private final PushOutcome[] outcomes;
  private final TransactionKey[] keys;

  /** Per item: the offset of the message that has its key, as the window says. */
  private final long[] seen;

  private final long bytes;
  private int unreadOriginals;
  private boolean committed;

  /** A key already used by this request; the same key in another partition is another message. */
  private record OwnKey(long partitionId, TransactionKey key) {}

  PushWork(UUID tenant, List<PushItem> items) {
    super(tenant);
    this.items = items;
    this.outcomes = new PushOutcome[items.size()];
    this.keys = new TransactionKey[items.size()];
    this.seen = new long[items.size()];
    long sum = 0;
    for (int i = 0; i < keys.length; i++) {
      var item = items.get(i);
      sum += item.payload().length() + ITEM_OVERHEAD_BYTES;
      keys[i] = key(item);
    }
    this.bytes = sum;
  }

  /** What an item is known by; null when its id is yet to be minted, so that nobody can have it. */
  private static TransactionKey key(PushItem item) {
    if (item.transactionId() != null) {
      return TransactionKey.of(item.transactionId());
    }
    return item.id() == null ? null : TransactionKey.of(item.id());
  }

  @Override
  long bytes() {
    return bytes;
  }

  @Override
  WorkKind kind() {
    return WorkKind.PUSH;
  }

  @Override
  int messages() {
    return items.size();
  }

  @Override
  void process(Writer writer) {
    if (!isDecided(writer)) {
      return;
    }
    writer.dedup.release(this);
    Map<OwnKey, PushOutcome> own = new HashMap<>(0);
    Partition previous = null;
    Map<Queue, Integer> others = null;
    int run = 0;
    for (int i = 0; i < outcomes.length; i++) {
      var item = items.get(i);
      var partition = writer.directory.partition(tenant, item.queue(), item.partition(), previous);
      outcomes[i] = append(writer, partition, item, own, i);
      if (previous != null && partition.queue != previous.queue) {
        others = others == null ? new HashMap<>() : others;
        others.merge(previous.queue, run, Integer::sum);
        run = 0;
      }
      run++;
      previous = partition;
    }
    count(writer, previous, run, others);
    writer.commit.messagesAppended += items.size();
    writer.commit.answer(this);
  }

  /** Counts the request once for each of its queues, which most often is one. */
  private static void count(Writer writer, Partition last, int run, Map<Queue, Integer> others) {
    if (last == null) {
      return;
    }
    if (others == null) {
      writer.history.pushed(last.queue, run);
    } else {
      others.merge(last.queue, run, Integer::sum);
      others.forEach(writer.history::pushed);
    }
  }

  /** True when deduplication knows every key; else the work waits for what is being read. */
  private boolean isDecided(Writer writer) {
    Map<Partition, List<TransactionKey>> unread = new HashMap<>(0);
    for (int i = 0; i < keys.length; i++) {
      seen[i] = DedupWindow.ABSENT;
      var partition = keys[i] == null ? null : writer.directory.deduplicating(tenant, items.get(i));
      if (partition != null) {
        seen[i] = writer.dedup.find(partition, keys[i]);
        if (seen[i] == DedupWindow.UNREAD || unread.containsKey(partition)) {
          unread.computeIfAbsent(partition, none -> new ArrayList<>()).add(keys[i]);
        }
      }
    }
    if (!unread.isEmpty()) {
      writer.readKeys(unread, this);
    }
    return unread.isEmpty();
  }

  private PushOutcome append(
      Writer writer, Partition partition, PushItem item, Map<OwnKey, PushOutcome> own, int index) {
    var refusal = writer.commit.sealing.refusal(partition.queue.options);
    if (refusal != null) {
      return PushOutcome.failed(item.transactionId(), refusal);
    }
    var key = keys[index];
    OwnKey ownKey = null;
    if (key != null && keys.length > 1) {
      ownKey = new OwnKey(partition.id, key);
      var leader = own.get(ownKey);
      if (leader != null) {
        return new PushOutcome(Status.DUPLICATE, leader.messageId(), item.transactionId());
      }
    }
    if (seen[index] >= 0) {
      return duplicate(writer, partition, item, seen[index], index);
    }
    int kept = partition.queue.retention.allSeconds();
    if (item.id() == null && kept > 0 && item.delaySeconds() >= kept) {
      return PushOutcome.failed(
          item.transactionId(),
          "delaySeconds must be less than %d: the queue keeps no message longer".formatted(kept));
    }
    // What was promised before, with its id, is owed a place.
    if (item.id() == null && partition.queue.options.paused().pushes()) {
      return PushOutcome.failed(item.transactionId(), PushOutcome.QUEUE_PAUSED);
    }
    if (item.id() == null && !partition.queue.size.hasRoom()) {
      return PushOutcome.failed(
          item.transactionId(),
          partition.queue.options.backPressure()
              ? PushOutcome.BACK_PRESSURE
              : PushOutcome.QUEUE_FULL);
    }
    var id = item.id() == null ? writer.commit.mint() : item.id();
    if (item.delaySeconds() > 0) {
      writer.directory.delaysMessages(partition.queue);
    }
    writer.append(partition, id, item, null, key);
    var outcome = new PushOutcome(Status.QUEUED, id, item.transactionId());
    if (ownKey != null) {
      own.put(ownKey, outcome);
    }
    return outcome;
  }

  private PushOutcome duplicate(
      Writer writer, Partition partition, PushItem item, long offset, int index) {
    var id = writer.idInMemory(partition, offset);
    if (id == null) {
      unreadOriginals++;
      writer.reader.messageId(
          partition,
          offset,
          found -> {
            outcomes[index] = new PushOutcome(Status.DUPLICATE, found, item.transactionId());
            unreadOriginals--;
            completeIfReady();
          });
    }
    return new PushOutcome(
        Status.DUPLICATE, id == null ? PushOutcome.UNKNOWN_ID : id, item.transactionId());
  }

  @Override
  public void answer() {
    committed = true;
    completeIfReady();
  }

  private void completeIfReady() {
    if (committed && unreadOriginals == 0) {
      future.complete(List.of(outcomes));
    }
  }

  @Override
  public boolean again() {
    unreadOriginals = 0;
    return true;
  }

  @Override
  public void fail() {
    future.complete(
        items.stream()
            .map(item -> PushOutcome.failed(item.transactionId(), PushOutcome.REFUSED))
            .toList());
  }

  @Override
  public void refuse(EngineUnavailableException why) {
    future.completeExceptionally(why);
  }
}
