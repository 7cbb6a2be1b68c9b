package dev.queencell.broker.writer;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.engine.Transactions.Ack;
import dev.queencell.broker.engine.Transactions.Operation;
import dev.queencell.broker.engine.Transactions.Outcome;
import dev.queencell.broker.engine.Transactions.Push;
import dev.queencell.broker.engine.Transactions.Reason;
import dev.queencell.broker.engine.Transactions.Request;
import dev.queencell.broker.engine.Transactions.Result;
import dev.queencell.broker.engine.WorkKind;
import dev.queencell.broker.rule.AckRules.Verdict;
import dev.queencell.broker.store.Disk;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.QueueCount;
import dev.queencell.broker.writer.AckBatch.Step;
import dev.queencell.platform.HttpProblem;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A transaction on the writer. Its preparation decides everything and changes nothing; it runs
 * again after each read that it asks for. {@link #apply} then does all of it, riders first, then
 * pushes, so that one commit carries the whole.
 */
final class TransactionWork extends WriterWork<Outcome> {
  /** Of an id in a refusal's text; the index of the operation says the rest. */
  private static final int ID_CHARS_MAX = 100;

  /** The acknowledgements of each partition and group, with the indices of their operations. */
  final Map<AckBatch, List<Integer>> acks = new LinkedHashMap<>();

  /** Null for the broker's own transactions, which have no tags. */
  private final RepeatedPushes repeats;

  private final List<Operation> operations;

  /** For each operation: its message; null for an acknowledgement. */
  private final PushItem[] items;

  /** For each operation: its key; null without one, and where it has a leader. */
  private final TransactionKey[] keys;

  /** For a push whose key an earlier one of the transaction has: that one. */
  private final Map<Integer, Integer> leaders = new HashMap<>();

  private final List<Rider> riders;
  private final List<EntryKey> entryKeys;

  private Outcome refusal;

  /** Null until an acknowledgement makes a dead letter. */
  private DeadLetterShare deadLetters;

  /** A key in a partition, by names: the partition may not exist yet. */
  private record OwnKey(String queue, String partition, TransactionKey key) {}

  TransactionWork(Request request, List<Rider> riders, RepeatedPushes repeats) {
    super(request.tenant());
    this.repeats = repeats;
    this.riders = riders;
    this.entryKeys = riders.stream().flatMap(rider -> rider.keys().stream()).toList();
    this.operations = request.operations();
    this.items = new PushItem[operations.size()];
    this.keys = new TransactionKey[items.length];
    var firstOf = new HashMap<OwnKey, Integer>();
    for (int i = 0; i < items.length; i++) {
      if (operations.get(i) instanceof Push(var item, _, _)) {
        items[i] = item;
        var key = RiderContext.key(item);
        var leader =
            key == null
                ? null
                : firstOf.putIfAbsent(new OwnKey(item.queue(), item.partition(), key), i);
        if (leader == null) {
          keys[i] = key;
        } else {
          leaders.put(i, leader);
        }
      }
    }
  }

  @Override
  WorkKind kind() {
    return operations.isEmpty() ? WorkKind.MAINT : WorkKind.PUSH;
  }

  @Override
  long bytes() {
    return riders.stream().mapToLong(Rider::bytes).sum();
  }

  @Override
  int messages() {
    return operations.size();
  }

  @Override
  boolean lacksRoom(Disk disk) {
    return disk.refuses(tenant)
        && (operations.stream().anyMatch(Push.class::isInstance)
            || riders.stream().anyMatch(Rider::grows));
  }

  @Override
  void process(Writer writer) {
    if (repeats != null && pushes().anyMatch(item -> repeats.isSuperseded(tenant, item))) {
      writer.dedup.release(this);
      refuse(RepeatedPushes.superseded());
      return;
    }
    var step = prepareRiders(writer);
    if (step == Step.READY) {
      step = preparePushes(writer);
    }
    long letterBytes = 0;
    for (var each = acks.keySet().iterator(); step == Step.READY && each.hasNext(); ) {
      var group = each.next();
      step = prepareAcks(writer, group);
      if (step == Step.READY && group.acks.deadLetterBytes() > 0) {
        step = holdDeadLetter(writer, group, letterBytes);
        letterBytes += group.acks.deadLetterBytes();
      }
    }
    if (step != Step.READING) {
      finish(writer, step == Step.READY ? Outcome.done(apply(writer)) : refusal);
    }
  }

  private Stream<PushItem> pushes() {
    return Arrays.stream(items).filter(Objects::nonNull);
  }

  /**
   * What an earlier try has answered, which its messages prove; null when none has committed, and
   * then none will. Blocks.
   *
   * @throws HttpProblem without messages, or when a part of the answer can't be restored
   */
  Outcome earlierOutcome(WriterCalls calls) {
    var pushes = pushes().toList();
    if (pushes.isEmpty()) {
      throw PushTag.inDoubt();
    }
    var stored = repeats.findStored(calls, tenant, pushes);
    if (pushes.stream().noneMatch(item -> stored.containsKey(item.tag().value()))) {
      return null;
    }
    var results = new Result[items.length];
    for (int i = 0; i < results.length; i++) {
      var id =
          items[i] == null ? null : stored.get(items[leaders.getOrDefault(i, i)].tag().value());
      // Only the first try knew whether a failed message became a dead letter.
      if (operations.get(i) instanceof Ack(_, var ack) ? ack.status().isFailure() : id == null) {
        throw PushTag.inDoubt();
      }
      results[i] = new Result(true, id, leaders.containsKey(i), null, false, -1);
    }
    return Outcome.done(List.of(results));
  }

  private Step prepareRiders(Writer writer) {
    if (!writer.entries.cache.knows(entryKeys, () -> writer.resume(this))) {
      writer.hold(this);
      return Step.READING;
    }
    var context = new RiderContext(writer, this);
    for (var rider : riders) {
      if (!rider.isReady(context)) {
        return Step.READING;
      }
      if (!rider.decide(context)) {
        refusal = Outcome.refused(Reason.RIDER, null);
        return Step.REFUSED;
      }
    }
    return Step.READY;
  }

  private Step preparePushes(Writer writer) {
    for (var item : items) {
      var queue = item == null ? null : writer.directory.find(tenant, item.queue());
      var problem = queue == null ? null : writer.commit.encryption.refusal(queue.options);
      problem =
          problem == null && queue != null
              ? queue.retention.delayRefusal(item.delaySeconds())
              : problem;
      if (queue != null && queue.options.paused().pushes()) {
        refusal = Outcome.refused(Reason.QUEUE_PAUSED, PushOutcome.QUEUE_PAUSED.text());
        return Step.REFUSED;
      }
      if (problem != null) {
        refusal = Outcome.refused(Reason.DB_ERROR, problem);
        return Step.REFUSED;
      }
    }
    var originals = writer.originals(this, Arrays.asList(items), keys);
    if (originals == null) {
      return Step.READING;
    }
    for (int i = 0; i < items.length; i++) {
      if (originals[i] >= 0) {
        var error =
            "QDUP duplicate messages in queue \"%s\" partition \"%s\"; transaction rolled back"
                .formatted(items[i].queue(), items[i].partition());
        var result = new Result(false, PushOutcome.UNKNOWN_ID, true, null, false, originals[i]);
        refusal = new Outcome(Reason.DUPLICATE, error, i, List.of(result));
        return Step.REFUSED;
      }
    }
    return Step.READY;
  }

  private Step prepareAcks(Writer writer, AckBatch group) {
    var step = group.prepare(writer, this);
    if (step == Step.REFUSED) {
      var code = group.refusal.equals(AckOutcome.LEASE_INVALID) ? code(Verdict.NOT_HELD) : null;
      refusal = rejected(acks.get(group).getFirst(), group.refusal, code);
    }
    for (int i = 0; i < group.items.size() && step == Step.READY; i++) {
      var verdict = group.acks.verdict(i);
      if (verdict != Verdict.DONE) {
        return refuse(writer, acks.get(group).get(i), why(verdict, group.items.get(i)), verdict);
      }
    }
    return step;
  }

  private Step holdDeadLetter(Writer writer, AckBatch group, long bytesBefore) {
    if (deadLetters == null) {
      var share = new DeadLetterShare(writer.delivery.answers, tenant);
      var _ = future.whenComplete((outcome, failure) -> share.close());
      deadLetters = share;
    }
    if (deadLetters.admits(bytesBefore, group.acks.deadLetterBytes())) {
      return Step.READY;
    }
    var error =
        "the dead letters of this transaction exceed %d bytes; send them in several transactions"
            .formatted(deadLetters.bytesMax);
    refusal = rejected(acks.get(group).getFirst(), error);
    return Step.REFUSED;
  }

  /** Refuses the transaction. One with a new acknowledgement in any partition is no repetition. */
  private Step refuse(Writer writer, int index, String error, Verdict verdict) {
    boolean mayRepeat = verdict == Verdict.REPEATED || verdict == Verdict.DONE_BEFORE;
    boolean hasNew = false;
    for (var each = acks.keySet().iterator(); mayRepeat && !hasNew && each.hasNext(); ) {
      var group = each.next();
      var step = group.prepare(writer, this);
      if (step == Step.READING) {
        return step;
      }
      hasNew =
          step == Step.READY
              && IntStream.range(0, group.items.size())
                  .anyMatch(i -> group.acks.verdict(i) == Verdict.DONE);
    }
    refusal = rejected(index, error, hasNew ? null : code(verdict));
    return Step.REFUSED;
  }

  private static String code(Verdict verdict) {
    return switch (verdict) {
      case REPEATED -> "already_committed";
      case DONE_BEFORE -> "maybe_committed";
      case NOT_HELD -> "lease_invalid";
      default -> null;
    };
  }

  private static String why(Verdict verdict, AckItem item) {
    return switch (verdict) {
      case NOT_HELD -> AckOutcome.LEASE_INVALID;
      case NOT_FILED -> AckOutcome.DLQ_REJECTED;
      case BEYOND_LEASE -> "ack is beyond the leased batch";
      case REPEATED -> of(item, "already committed by an earlier call");
      case DONE_BEFORE ->
          of(item, "already committed, and the broker can't tell whether by this transaction");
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
    return rejected(index, error, null);
  }

  private static Outcome rejected(int index, String error, String code) {
    return new Outcome(
        Reason.ACK_REJECTED, "QTXN " + error + "; transaction rolled back", index, List.of(), code);
  }

  /** Does what was decided, with nothing between. */
  private List<Result> apply(Writer writer) {
    var context = new RiderContext(writer, this);
    riders.forEach(rider -> rider.apply(context));
    var results = new Result[items.length];
    Set<Queue> touched = new HashSet<>();
    for (int i = 0; i < results.length; i++) {
      if (leaders.containsKey(i)) {
        var first = results[leaders.get(i)];
        results[i] = new Result(true, first.messageId(), true, null, false, first.offset());
      } else if (operations.get(i) instanceof Push(var sent, var traceId, var wasEncrypted)) {
        var item = wasEncrypted ? context.keptEncrypted(sent) : sent;
        var partition = writer.directory.partition(tenant, item.queue(), item.partition(), null);
        var id = writer.commit.mint(sent.tag());
        results[i] = new Result(true, id, false, null, false, partition.nextOffset);
        if (item.delaySeconds() > 0) {
          writer.directory.delaysMessages(partition.queue);
        }
        writer.append(partition, id, item, traceId, keys[i]);
        touched.add(partition.queue);
        writer.history.pushed(partition.queue, 1);
      }
      writer.commit.messagesAppended += items[i] == null ? 0 : 1;
    }
    for (var group : acks.keySet()) {
      var outcomes = group.acks.apply(writer);
      touched.add(group.queue(writer));
      writer.history.acked(group.queue(writer), outcomes.length, 0);
      for (int i = 0; i < outcomes.length; i++) {
        var acked = outcomes[i];
        results[acks.get(group).get(i)] =
            new Result(acked.success(), null, false, acked.error(), acked.deadLettered(), -1);
      }
    }
    touched.forEach(queue -> writer.history.add(queue, QueueCount.TRANSACTIONS, 1));
    return List.of(results);
  }

  @Override
  public void fail() {
    future.complete(Outcome.refused(Reason.DB_ERROR, Transactions.REFUSED));
  }
}
