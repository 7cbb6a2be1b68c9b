package dev.queencell.broker.writer;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.engine.Transactions.Ack;
import dev.queencell.broker.engine.Transactions.Outcome;
import dev.queencell.broker.engine.Transactions.Push;
import dev.queencell.broker.engine.Transactions.Reason;
import dev.queencell.broker.engine.Transactions.Request;
import dev.queencell.broker.engine.Transactions.Result;
import dev.queencell.broker.engine.WorkKind;
import dev.queencell.broker.rule.AckRules.Verdict;
import dev.queencell.broker.rule.DedupWindow;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.QueueCount;
import dev.queencell.broker.writer.AckGroup.LeaseRule;
import dev.queencell.broker.writer.AckGroup.Step;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A transaction on the writer. {@link #prepare} decides everything and changes nothing; it runs
 * again after each read that it asks for. {@link #apply} then does all of it, riders first, then
 * pushes, so that one commit carries the whole.
 */
final class TransactionWork extends WriterWork {
  /** Of an id in a refusal's text; the index of the operation says the rest. */
  private static final int ID_CHARS_MAX = 100;

  final CompletableFuture<Outcome> future = new CompletableFuture<>();
  private final int operations;
  private final Map<Integer, Push> pushes = new LinkedHashMap<>();
  private final Map<Integer, TransactionKey> keys = new HashMap<>();

  /** Pushes whose key an earlier one of the transaction has: whose. */
  private final Map<Integer, Integer> leaders = new HashMap<>();

  private final Map<OwnKey, Integer> firstOf = new HashMap<>();
  private final List<AckIndices> acks = new ArrayList<>();

  /** A dead letter that goes with the transaction; null for none. */
  private final DeadLetterRemoval removal;

  private final List<Rider> riders;
  private final List<EntryKey> entryKeys;

  private Outcome outcome;

  /** A key in a partition, by names: the partition may not exist yet. */
  private record OwnKey(String queue, String partition, TransactionKey key) {}

  private record AckIndices(AckGroup group, List<Integer> indices) {}

  TransactionWork(Request request, DeadLetterRemoval removal, List<Rider> riders) {
    super(request.tenant());
    this.riders = riders;
    this.entryKeys = riders.stream().flatMap(rider -> rider.keys().stream()).toList();
    this.removal = removal;
    this.operations = request.operations().size();
  }

  /** Adds the push at an index of the transaction. */
  void add(int index, Push push) {
    pushes.put(index, push);
    var item = push.item();
    if (item.transactionId() != null) {
      var key = TransactionKey.of(item.transactionId());
      var leader = firstOf.putIfAbsent(new OwnKey(item.queue(), item.partition(), key), index);
      if (leader == null) {
        keys.put(index, key);
      } else {
        leaders.put(index, leader);
      }
    }
  }

  /** Adds the acknowledgements, at some indices, of one partition and group. */
  void add(List<Integer> indices, PartitionId partitionId, LeaseRule rule, Request request) {
    var items = indices.stream().map(i -> ((Ack) request.operations().get(i)).item()).toList();
    var group = ((Ack) request.operations().get(indices.getFirst())).group();
    acks.add(new AckIndices(new AckGroup(tenant, partitionId, group, rule, items), indices));
  }

  @Override
  WorkKind kind() {
    return operations == 0 ? WorkKind.MAINT : WorkKind.PUSH;
  }

  @Override
  long bytes() {
    return riders.stream().mapToLong(Rider::bytes).sum();
  }

  @Override
  int messages() {
    return operations;
  }

  @Override
  void process(Writer writer) {
    var step = prepare(writer);
    if (step == Step.READING) {
      return;
    }
    if (step == Step.READY) {
      outcome = Outcome.done(apply(writer));
    }
    writer.dedup.release(this);
    writer.commit.answer(this);
  }

  /** Decides; the work is processed anew when what is being read has come. */
  private Step prepare(Writer writer) {
    if (removal != null && writer.queues.find(removal.queueId()) == null) {
      outcome = Outcome.refused(Reason.GONE, "the dead letter is gone");
      return Step.REFUSED;
    }
    var step = prepareRiders(writer);
    if (step == Step.READY) {
      step = preparePushes(writer);
    }
    for (int i = 0; i < acks.size() && step == Step.READY; i++) {
      step = prepare(acks.get(i), writer);
    }
    return step;
  }

  private Step prepareRiders(Writer writer) {
    if (!writer.entries.cache.knows(entryKeys, () -> writer.resume(this))) {
      writer.hold(this);
      return Step.READING;
    }
    for (var rider : riders) {
      if (!rider.isReady(writer, this)) {
        return Step.READING;
      }
      if (!rider.decide(writer)) {
        outcome = Outcome.refused(Reason.RIDER, null);
        return Step.REFUSED;
      }
    }
    return Step.READY;
  }

  private Step preparePushes(Writer writer) {
    for (var push : pushes.values()) {
      var queue = writer.directory.find(tenant, push.item().queue());
      var problem = queue == null ? null : writer.commit.sealing.refusal(queue.options);
      if (queue != null && queue.options.paused().pushes()) {
        problem = PushOutcome.QUEUE_PAUSED;
      }
      if (problem != null) {
        outcome = Outcome.refused(Reason.DB_ERROR, problem);
        return Step.REFUSED;
      }
    }
    for (var entry : keys.entrySet()) {
      var item = pushes.get(entry.getKey()).item();
      var partition = writer.directory.deduplicating(tenant, item);
      long seen = DedupWindow.ABSENT;
      if (partition != null) {
        seen = writer.dedup.find(partition, entry.getValue());
        writer.dedup.pin(partition, this);
      }
      if (seen == DedupWindow.UNREAD) {
        writer.readKeys(partition, keysFor(writer, partition), this);
        return Step.READING;
      }
      if (seen >= 0) {
        outcome =
            new Outcome(
                Reason.DUPLICATE,
                "QDUP duplicate messages in queue \"%s\" partition \"%s\"; transaction rolled back"
                    .formatted(item.queue(), item.partition()),
                entry.getKey(),
                List.of(new Result(false, PushOutcome.UNKNOWN_ID, true, null, false, seen)));
        return Step.REFUSED;
      }
    }
    return Step.READY;
  }

  private List<TransactionKey> keysFor(Writer writer, Partition partition) {
    var wanted = new ArrayList<TransactionKey>();
    keys.forEach(
        (index, key) -> {
          if (writer.directory.deduplicating(tenant, pushes.get(index).item()) == partition) {
            wanted.add(key);
          }
        });
    return wanted;
  }

  private Step prepare(AckIndices ack, Writer writer) {
    var group = ack.group();
    var step = group.prepare(writer, this);
    if (step == Step.REFUSED) {
      outcome = rejected(ack.indices().getFirst(), group.refusal());
    }
    for (int i = 0; i < group.items.size() && step == Step.READY; i++) {
      var verdict = group.verdict(i);
      if (!verdict.isDone()) {
        outcome = rejected(ack.indices().get(i), why(verdict, group.items.get(i)));
        step = Step.REFUSED;
      }
    }
    return step;
  }

  private static String why(Verdict verdict, AckItem item) {
    return switch (verdict) {
      case BEYOND_LEASE -> "ack is beyond the leased batch";
      case TOO_LATE -> of(item, "already committed, and can't fail any more");
      case BEHIND_FAILURE -> of(item, "a message before it fails in the same transaction");
      case CONTRADICTED -> of(item, "the same transaction also lets this message fail");
      default -> "ack references unknown transactionId";
    };
  }

  private static String of(AckItem item, String why) {
    var id = item.transactionId().text();
    var begin = id.length() <= ID_CHARS_MAX ? id : id.substring(0, ID_CHARS_MAX) + "…";
    return "ack of \"%s\" can't be done: %s".formatted(begin, why);
  }

  /**
   * The refusal of an acknowledgement, which is that of the whole.
   *
   * @param index of the operation
   */
  static Outcome rejected(int index, String error) {
    return new Outcome(
        Reason.ACK_REJECTED, "QTXN " + error + "; transaction rolled back", index, List.of());
  }

  /** Does what was decided, with nothing between. */
  private List<Result> apply(Writer writer) {
    riders.forEach(rider -> rider.apply(writer));
    var results = new Result[operations];
    Set<Queue> touched = new HashSet<>();
    pushes.forEach(
        (index, push) -> {
          var leader = leaders.get(index);
          if (leader != null) {
            var first = results[leader];
            results[index] = new Result(true, first.messageId(), true, null, false, first.offset());
            return;
          }
          var item = push.item();
          var partition = writer.directory.partition(tenant, item.queue(), item.partition(), null);
          var id = writer.commit.mint();
          results[index] = new Result(true, id, false, null, false, partition.nextOffset);
          writer.append(partition, id, item, push.traceId(), keys.get(index));
          touched.add(partition.queue);
          writer.history.pushed(partition.queue, 1);
        });
    writer.commit.messagesAppended += pushes.size();
    if (removal != null) {
      removal.apply(writer);
    }
    for (var ack : acks) {
      var outcomes = ack.group().apply(writer);
      touched.add(ack.group().queue(writer));
      writer.history.acked(ack.group().queue(writer), outcomes.length, 0);
      for (int i = 0; i < outcomes.length; i++) {
        var acked = outcomes[i];
        results[ack.indices().get(i)] =
            new Result(acked.success(), null, false, acked.error(), acked.deadLettered(), -1);
      }
    }
    touched.forEach(queue -> writer.history.add(queue, QueueCount.TRANSACTIONS, 1));
    return List.of(results);
  }

  @Override
  public void answer() {
    future.complete(outcome);
  }

  @Override
  public boolean again() {
    outcome = null;
    return true;
  }

  @Override
  public void fail() {
    future.complete(Outcome.refused(Reason.DB_ERROR, Transactions.REFUSED));
  }

  @Override
  public void refuse(EngineUnavailableException why) {
    future.completeExceptionally(why);
  }
}
