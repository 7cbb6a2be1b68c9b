package dev.queencell.broker.writer.transaction;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.engine.Transactions.Ack;
import dev.queencell.broker.engine.Transactions.Operation;
import dev.queencell.broker.engine.Transactions.Outcome;
import dev.queencell.broker.engine.Transactions.Push;
import dev.queencell.broker.engine.Transactions.Reason;
import dev.queencell.broker.engine.Transactions.Request;
import dev.queencell.broker.engine.Transactions.Result;
import dev.queencell.broker.engine.rule.AckRules.AckVerdict;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.writer.ack.AckBatch;
import dev.queencell.broker.writer.ack.AckBatch.Step;
import dev.queencell.broker.writer.ack.Acknowledgements;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.push.Appends;
import dev.queencell.broker.writer.push.CapCheck;
import dev.queencell.broker.writer.push.PushCommand;
import dev.queencell.broker.writer.push.PushCommand.Attempts;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueMinutes;
import dev.queencell.broker.writer.queue.StorageQuota;
import dev.queencell.platform.HttpProblem;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The command for a transaction: pushes, acknowledgements and {@link TransactionParticipant}s that
 * are applied atomically, as when a worker completes a message and pushes its result. {@code
 * TransactionCalls} builds it on the request's thread, and the writer thread runs {@code process}.
 * Changes in memory can't be rolled back, so that applies nothing until all checks have passed.
 *
 * <p>Each check returns a {@code Step}. After {@code READING}, {@code process} runs again when the
 * read ends; after {@code REFUSED}, the command has its outcome. Some limits throw instead.
 */
public final class TransactionCommand extends WriterCommand<Outcome> {
  /** A refusal's text quotes at most so many characters of an id. */
  private static final int ID_CHARS_MAX = 100;

  /** The bytes of dead letters that are allowed even when the tenant's heap share is used up. */
  private static final long LETTER_BYTES_MIN = 1024 * 1024;

  /** The acknowledgements by partition and group, with their indices; the creator fills it. */
  public final Map<AckBatch, List<Integer>> batches = new LinkedHashMap<>();

  /** Tells if the proxy has sent this request again, so this attempt must not commit; or null. */
  private final Attempts repeats;

  private final List<Operation> operations;

  private final PushItem[] items; // For each operation: its message, or null if it is no push.

  /** For each operation: its deduplication key; null without one, or if it has a leader. */
  private final TransactionKey[] keys;

  /** From a push's index to its <em>leader</em>: the earlier push here with the same key. */
  private final Map<Integer, Integer> leaders = new HashMap<>();

  /** For each operation: the offset of the stored message with its key, or negative. */
  private long[] originals;

  private final List<TransactionParticipant> participants;
  private final QueueCaps caps;
  private final List<Destination> destinations = new ArrayList<>(0); // For the check of the caps.
  private final List<EntryKey> entryKeys;

  /** Charges the dead letters' copies to the tenant's heap share for responses; or null. */
  private Share letters;

  private long letterBytesMax; // Together they may be as large as the response to one pop.

  /** A deduplication key with the names of its queue and partition, which may not exist yet. */
  private record OwnKey(String queue, String partition, TransactionKey key) {}

  public TransactionCommand(
      Request request, List<TransactionParticipant> participants, Attempts repeats) {
    super(request.tenant(), request.operations().isEmpty() ? CommandKind.MAINT : CommandKind.PUSH);
    this.repeats = repeats;
    this.participants = participants;
    this.entryKeys =
        participants.stream().flatMap(participant -> participant.keys().stream()).toList();
    this.operations = request.operations();
    this.items = new PushItem[operations.size()];
    this.keys = new TransactionKey[items.length];
    var firstOf = new HashMap<OwnKey, Integer>();
    for (int i = 0; i < items.length; i++) {
      if (operations.get(i) instanceof Push(var item, _, _, _)) {
        items[i] = item;
        var key = Appends.key(item);
        var own = new OwnKey(item.queue(), item.partition(), key);
        var leader = key == null ? null : firstOf.putIfAbsent(own, i);
        if (leader == null) {
          keys[i] = key;
        } else {
          leaders.put(i, leader);
        }
      }
    }
    this.caps = request.caps();
    if (!caps.isUnlimited()) {
      destinations.addAll(Destination.of(pushes().toList()));
      participants.forEach(participant -> destinations.addAll(participant.destinations()));
    }
    this.messages = operations.size();
    this.bytes =
        pushes().mapToLong(PushCommand::bytesOf).sum()
            + participants.stream().mapToLong(TransactionParticipant::bytes).sum();
  }

  @Override
  public boolean lacksDiskSpace(Disk disk) {
    return disk.refuses(tenant)
        && (operations.stream().anyMatch(Push.class::isInstance)
            || participants.stream().anyMatch(TransactionParticipant::grows));
  }

  public void process(
      ParticipantContext context,
      Entries entries,
      CapCheck capCheck,
      Appends appends,
      Acknowledgements acks,
      TenantShares responses,
      QueueDirectory directory,
      QueueMinutes history) {
    if (repeats != null && pushes().anyMatch(item -> repeats.isSuperseded(tenant, item))) {
      refuse(Attempts.superseded());
      abandon();
      return;
    }
    if (!entries.knowsOrReads(entryKeys, this)) {
      return;
    }
    boolean needsMargin = requireStorage(context, appends.quota());
    var step =
        capCheck.admitUnlessReading(this, caps, destinations)
            ? prepareParticipants(context)
            : Step.READING;
    if (step == Step.READY) {
      step = preparePushes(context, appends);
    }
    long letterBytes = 0;
    for (var each = batches.keySet().iterator(); step == Step.READY && each.hasNext(); ) {
      var batch = each.next();
      step = prepareAcks(acks, batch);
      if (step == Step.READY && batch.acks().deadLetterBytes() > 0) {
        step = holdDeadLetter(responses, batch, letterBytes);
        letterBytes += batch.acks().deadLetterBytes();
      }
    }
    if (step == Step.READY) {
      if (needsMargin) {
        useMargin(context, appends.quota());
      }
      participants.forEach(participant -> participant.apply(context));
      var results = new Result[items.length];
      Set<Queue> touched = new HashSet<>();
      applyAcks(acks, results, touched); // First, since a delayed job may replace their cursors.
      applyPushes(appends, directory, results, touched);
      touched.forEach(queue -> history.add(queue, QueueCount.TRANSACTIONS, 1));
      finish(Outcome.done(List.of(results)));
    }
  }

  /**
   * Throws if the transaction adds to a full tenant's storage, unless it may complete a message.
   * Returns true in that case: it fits only into the quota's margin.
   */
  private boolean requireStorage(ParticipantContext context, StorageQuota quota) {
    if (pushes().findAny().isEmpty()
        && participants.stream().noneMatch(participant -> participant.needsQuota(context))) {
      if (participants.stream().anyMatch(TransactionParticipant::grows)) {
        quota.requireForStreamState(tenant, caps);
      }
      return false;
    }
    if (quota.refuses(tenant, caps)
        && (hasCompletingParticipant(context)
            || operations.stream().anyMatch(TransactionCommand::completes))
        && quota.marginAdmits(tenant, caps, bytes)) {
      return true;
    }
    quota.requireRoom(tenant, caps);
    return false;
  }

  private boolean hasCompletingParticipant(ParticipantContext context) {
    return participants.stream().anyMatch(participant -> participant.completesLeased(context));
  }

  private static boolean completes(Operation operation) {
    return operation instanceof Ack(_, var ack) && ack.status() == AckStatus.COMPLETED;
  }

  /** The margin is for workers: a transaction that completes no leased message is refused. */
  private void useMargin(ParticipantContext context, StorageQuota quota) {
    if (!hasCompletingParticipant(context)
        && batches.keySet().stream().noneMatch(AckBatch::completesLeased)) {
      quota.requireRoom(tenant, caps);
    }
    quota.countStored(tenant, bytes);
  }

  private boolean skipsDuplicate(int index) {
    return operations.get(index) instanceof Push push && push.skipDuplicate();
  }

  private static Result skipped(long originalOffset) {
    return new Result(
        true, PushOutcome.UNKNOWN_ID, /* duplicate= */ true, null, false, originalOffset);
  }

  private Stream<PushItem> pushes() {
    return Arrays.stream(items).filter(Objects::nonNull);
  }

  /**
   * Tells the proxy's retry of a request what an earlier attempt has done; null if none has
   * committed. {@code findStored} blocks, keeps earlier attempts from committing later, and gives
   * the ids of their stored messages by <em>tag</em>, a number that is the same in every attempt.
   * Throws {@link HttpProblem} ("in doubt") if a commit may have stored no message, or if a result
   * can't be rebuilt.
   */
  public Outcome earlierOutcome(Function<List<PushItem>, Map<Long, UUID>> findStored) {
    var pushes = pushes().toList();
    if (pushes.isEmpty()) {
      throw PushTag.inDoubt();
    }
    var stored = findStored.apply(pushes);
    if (pushes.stream().noneMatch(item -> stored.containsKey(item.tag().value()))) {
      if (IntStream.range(0, items.length).allMatch(i -> items[i] == null || skipsDuplicate(i))) {
        throw PushTag.inDoubt();
      }
      return null;
    }
    var results = new Result[items.length];
    for (int i = 0; i < results.length; i++) {
      var id =
          items[i] == null ? null : stored.get(items[leaders.getOrDefault(i, i)].tag().value());
      if (id == null && skipsDuplicate(i)) {
        results[i] = skipped(/* originalOffset= */ -1);
        continue;
      }
      // Only the first attempt's response said whether a failed message became a dead letter.
      if (operations.get(i) instanceof Ack(_, var ack) ? ack.status().isFailure() : id == null) {
        throw PushTag.inDoubt();
      }
      results[i] = new Result(true, id, leaders.containsKey(i), null, false, /* offset= */ -1);
    }
    return Outcome.done(List.of(results));
  }

  private Step prepareParticipants(ParticipantContext context) {
    for (var participant : participants) {
      if (!participant.isReady(context)) {
        return Step.READING;
      }
      if (!participant.decide(context)) {
        return refused(Outcome.refused(Reason.PARTICIPANT, null));
      }
    }
    return Step.READY;
  }

  private Step refused(Outcome outcome) {
    finish(outcome);
    return Step.REFUSED;
  }

  private Step preparePushes(ParticipantContext context, Appends appends) {
    for (var item : items) {
      var queue = item == null ? null : context.queue(item.queue());
      if (queue == null) {
        continue;
      }
      if (queue.options().paused().pushes()) {
        return refused(Outcome.refused(Reason.QUEUE_PAUSED, PushOutcome.QUEUE_PAUSED.text()));
      }
      var problem = appends.missingKeyRefusal(queue);
      problem = problem == null ? queue.retention().delayRefusal(item.delaySeconds()) : problem;
      if (problem != null) {
        return refused(Outcome.refused(Reason.DB_ERROR, problem));
      }
    }
    originals = appends.originalsUnlessReading(this, Arrays.asList(items), keys);
    if (originals == null) {
      return Step.READING;
    }
    for (int i = 0; i < items.length; i++) {
      int first = leaders.getOrDefault(i, i);
      if (originals[first] >= 0 && !skipsDuplicate(i)) {
        var error =
            "QDUP duplicate messages in queue \"%s\" partition \"%s\"; transaction rolled back"
                .formatted(items[i].queue(), items[i].partition());
        var result = new Result(false, PushOutcome.UNKNOWN_ID, true, null, false, originals[first]);
        return refused(new Outcome(Reason.DUPLICATE, error, i, List.of(result), null));
      }
    }
    context.requireCapacity(List.of(), pushes().toList());
    return checkDelays(context);
  }

  /** Runs after the search for duplicates, so a repeated transaction learns that it is stored. */
  private Step checkDelays(ParticipantContext context) {
    for (int i = 0; i < items.length; i++) {
      if (items[i] != null && items[i].delaySeconds() > 0 && originals[i] < 0) {
        var problem = context.delayRefusal(items[i]);
        if (problem != null) {
          return refused(new Outcome(Reason.BAD_REQUEST, problem, i, List.of(), null));
        }
      }
    }
    return Step.READY;
  }

  private Step prepareAcks(Acknowledgements acks, AckBatch batch) {
    var step = acks.prepare(batch, this);
    if (step == Step.REFUSED) {
      var code =
          batch.refusal().equals(AckOutcome.LEASE_INVALID) ? code(AckVerdict.NOT_HELD) : null;
      return refused(rejected(batches.get(batch).getFirst(), batch.refusal(), code));
    }
    for (int i = 0; i < batch.items.size() && step == Step.READY; i++) {
      var verdict = batch.acks().verdict(i);
      if (verdict != AckVerdict.DONE) { // Even an earlier ack refuses, so no retry pushes twice.
        int index = batches.get(batch).get(i);
        return refuseAck(acks, index, why(verdict, batch.items.get(i)), verdict);
      }
    }
    return step;
  }

  /** Charges a batch's dead letters to response memory; refuses if earlier ones reach the bound. */
  private Step holdDeadLetter(TenantShares responses, AckBatch batch, long bytesBefore) {
    if (letters == null) {
      letters = responses.open(tenant);
      letterBytesMax = Math.max(LETTER_BYTES_MIN, responses.allowance(tenant));
      var share = letters;
      var _ = future.whenComplete((outcome, failure) -> share.close());
    }
    letters.resize(Math.max(letters.bytes(), bytesBefore + batch.acks().deadLetterBytes()));
    if (bytesBefore < letterBytesMax) {
      return Step.READY;
    }
    var error =
        "the dead letters of this transaction exceed %d bytes; send them in several transactions"
            .formatted(letterBytesMax);
    return refused(rejected(batches.get(batch).getFirst(), error, null));
  }

  /**
   * Refuses the transaction for one acknowledgement. If its message was completed before, the error
   * code tells the client that an earlier try has committed, or may have. That code is left out if
   * another acknowledgement here would succeed, since then this transaction has not run before.
   */
  private Step refuseAck(Acknowledgements acks, int index, String error, AckVerdict verdict) {
    boolean mayRepeat = verdict == AckVerdict.REPEATED || verdict == AckVerdict.DONE_BEFORE;
    boolean hasNew = false;
    for (var each = batches.keySet().iterator(); mayRepeat && !hasNew && each.hasNext(); ) {
      var batch = each.next();
      var step = acks.prepare(batch, this);
      if (step == Step.READING) {
        return step;
      }
      hasNew =
          step == Step.READY
              && IntStream.range(0, batch.items.size())
                  .anyMatch(i -> batch.acks().verdict(i) == AckVerdict.DONE);
    }
    return refused(rejected(index, error, hasNew ? null : code(verdict)));
  }

  private static String code(AckVerdict verdict) {
    return switch (verdict) {
      case REPEATED -> "already_committed";
      case DONE_BEFORE -> "maybe_committed";
      case NOT_HELD -> "lease_invalid";
      default -> null;
    };
  }

  private static String why(AckVerdict verdict, AckItem item) {
    return switch (verdict) {
      case NOT_HELD -> AckOutcome.LEASE_INVALID;
      case NOT_FILED -> AckOutcome.DLQ_REJECTED;
      case BEYOND_LEASE -> "ack is beyond the leased batch";
      case REPEATED -> about(item, "already committed by an earlier call");
      case DONE_BEFORE ->
          about(item, "already committed, and the broker can't tell whether by this transaction");
      case TOO_LATE -> about(item, "already committed, and can't fail any more");
      case BEHIND_FAILURE -> about(item, "a message before it fails in the same transaction");
      case CONTRADICTED -> about(item, "the same transaction also lets this message fail");
      default -> "ack references unknown transactionId";
    };
  }

  private static String about(AckItem item, String why) {
    var id = item.transactionId().text();
    var begin = id.length() <= ID_CHARS_MAX ? id : id.substring(0, ID_CHARS_MAX) + "…";
    return "ack of \"%s\" can't be done: %s".formatted(begin, why);
  }

  /** The outcome of a transaction that is refused for the acknowledgement at an index. */
  public static Outcome rejected(int index, String error, String code) {
    return new Outcome(
        Reason.ACK_REJECTED, "QTXN " + error + "; transaction rolled back", index, List.of(), code);
  }

  private void applyPushes(
      Appends appends, QueueDirectory directory, Result[] results, Set<Queue> touched) {
    for (int i = 0; i < results.length; i++) {
      if (leaders.containsKey(i)) {
        var first = results[leaders.get(i)];
        results[i] = new Result(true, first.messageId(), true, null, false, first.offset());
      } else if (originals[i] >= 0) {
        results[i] = skipped(originals[i]);
      } else if (operations.get(i) instanceof Push(var sent, var traceId, var wasEncrypted, _)) {
        var item = wasEncrypted ? appends.keptEncrypted(tenant, sent) : sent;
        var partition = directory.findOrCreatePartition(tenant, item, /* previous= */ null);
        long offset = partition.nextOffset();
        var id = appends.append(partition, /* id= */ null, item, traceId, keys[i]);
        results[i] = new Result(true, id, /* duplicate= */ false, null, false, offset);
        touched.add(partition.queue);
        appends.countPushed(partition.queue, 1);
      }
    }
  }

  private void applyAcks(Acknowledgements acks, Result[] results, Set<Queue> touched) {
    for (var batch : batches.keySet()) {
      var outcomes = batch.acks().apply();
      touched.add(batch.cursor().partition.queue);
      acks.count(tenant, batch, outcomes);
      for (int i = 0; i < outcomes.length; i++) {
        var acked = outcomes[i];
        results[batches.get(batch).get(i)] =
            new Result(acked.success(), null, false, acked.error(), acked.deadLettered(), -1);
      }
    }
  }

  @Override
  public void failAsRejected() {
    future.complete(Outcome.refused(Reason.DB_ERROR, Transactions.REFUSED));
  }

  @Override
  public void namePartitions(PartitionNames names) {
    pushes().forEach(names::addOf);
    CapCheck.name(caps, destinations, names);
    batches.keySet().forEach(batch -> names.add(batch.partitionId()));
    participants.forEach(participant -> participant.partitions(names::add, names::add));
  }
}
