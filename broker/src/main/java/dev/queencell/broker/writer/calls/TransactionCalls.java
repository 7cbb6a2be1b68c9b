package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Transactions.Ack;
import dev.queencell.broker.engine.Transactions.Outcome;
import dev.queencell.broker.engine.Transactions.Reason;
import dev.queencell.broker.engine.Transactions.Request;
import dev.queencell.broker.engine.Transactions.Result;
import dev.queencell.broker.share.Payer;
import dev.queencell.broker.writer.RepeatedPushes;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.ack.AckBatch;
import dev.queencell.broker.writer.ack.AckBatch.LeaseRule;
import dev.queencell.broker.writer.ack.FailedBatches;
import dev.queencell.broker.writer.queue.EngineCounters;
import dev.queencell.broker.writer.transaction.TransactionCommand;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Submits transactions to the writer, each as one {@link TransactionCommand}. A transaction is a
 * client's list of pushes and acknowledgements, which take effect together or not at all: a
 * consumer can complete a message and push its result. A <em>participant</em> adds other changes,
 * such as of timers, and may refuse the whole. Thread-safe.
 */
public record TransactionCalls(WriterCalls calls) {

  /** Identifies a cursor, which must get one batch: two would be decided against the same state. */
  private record AckKey(PartitionId partitionId, String group) {} // Parsed, as spellings differ.

  /**
   * Starts a transaction, which becomes durable or changes nothing. The future fails with {@link
   * EngineUnavailableException} if this broker does not own the database, or the outcome is late.
   */
  public CompletableFuture<Outcome> submit(
      Request request, List<TransactionParticipant> participants) {
    return calls
        .start(
            request.tenant(),
            term -> post(request, participants, term, calls.ownership.repeatedPushes))
        .thenApply(outcome -> counted(request, outcome, calls.ownership.counters));
  }

  /** Runs a dead letter's replay in the given term, and waits for it. */
  static Outcome execute(Request request, TransactionParticipant participant, Term term) {
    var outcome = WriterCalls.joined(post(request, List.of(participant), term, null));
    return counted(request, outcome, term.counters);
  }

  /**
   * Finds out what became of a transaction that the proxy sends again because it has lost the
   * response. Returns the outcome of the earlier attempt, or null if none has committed.
   */
  public Outcome earlierOutcome(Request request) {
    return new TransactionCommand(request, List.of(), calls.ownership.repeatedPushes)
        .earlierOutcome(
            pushes -> calls.ownership.repeatedPushes.findStored(calls, request.tenant(), pushes));
  }

  /** Queues the command; {@code repeats} is null for a request that the proxy never retries. */
  private static CompletableFuture<Outcome> post(
      Request request,
      List<TransactionParticipant> participants,
      Term term,
      RepeatedPushes repeats) {
    if (request.operations().isEmpty() && participants.isEmpty()) {
      return CompletableFuture.completedFuture(Outcome.done(List.of()));
    }
    var command = new TransactionCommand(request, participants, repeats);
    if (ackCount(request) == 0) {
      return term.start(command);
    }
    var _ = // Acknowledgements may name partitions by their ids from before the tenant moved here.
        term.presentIds(command.tenant)
            .thenApply(presentId -> addAcks(request, presentId, command))
            .whenComplete((refusal, failure) -> {
              if (failure != null) {
                command.future.completeExceptionally(WriterCalls.cause(failure));
              } else if (refusal != null) {
                command.future.complete(refusal);
              } else if (!command.hasTimedOut()) { // Else the caller's deadline has passed.
                term.post(command);
              }
            });
    return command.future; // It must be this very future, so that a timeout is seen above.
  }

  private static Outcome counted(Request request, Outcome outcome, EngineCounters counters) {
    boolean wasApplied = outcome.reason() == null;
    if (wasApplied) {
      long acks = ackCount(request);
      counters.ackMessages.add(acks);
      long duplicates = outcome.results().stream().filter(Result::duplicate).count();
      counters.pushMessages.add(request.operations().size() - acks - duplicates);
    }
    return outcome;
  }

  private static int ackCount(Request request) {
    return (int) request.operations().stream().filter(Ack.class::isInstance).count();
  }

  /** Runs a participant as a transaction of its own; false when the participant has refused. */
  public boolean transact(UUID tenant, TransactionParticipant participant, QueueCaps caps) {
    return WriterCalls.joined(start(tenant, participant, caps));
  }

  /** Like {@code transact}, without blocking. */
  public CompletableFuture<Boolean> start(
      UUID tenant, TransactionParticipant participant, QueueCaps caps) {
    return calls
        .submit(tenant, () -> alone(tenant, participant, caps))
        .thenApply(TransactionCalls::isApplied);
  }

  /** Starts the same in a term; a null tenant takes the broker's own turn. */
  public static CompletableFuture<Boolean> start(
      Term term, UUID tenant, TransactionParticipant participant) {
    return term.start(alone(tenant, participant, QueueCaps.NONE))
        .thenApply(TransactionCalls::isApplied);
  }

  private static TransactionCommand alone(
      UUID tenant, TransactionParticipant participant, QueueCaps caps) {
    var request =
        new Request(tenant == null ? Payer.BROKER_ITSELF : tenant, List.of(), List.of(), caps);
    return new TransactionCommand(request, List.of(participant), /* repeats= */ null);
  }

  private static boolean isApplied(Outcome outcome) {
    if (outcome.reason() == Reason.DB_ERROR) {
      throw new EngineUnavailableException(outcome.error(), null);
    }
    return outcome.reason() == null;
  }

  /** Adds the acknowledgements to the command; returns the refusal of an invalid one, or null. */
  private static Outcome addAcks(
      Request request, UnaryOperator<PartitionId> presentId, TransactionCommand command) {
    Map<AckKey, Map<Integer, AckItem>> acksByIndex = new LinkedHashMap<>();
    for (int i = 0; i < request.operations().size(); i++) {
      if (request.operations().get(i) instanceof Ack(var group, var item)) {
        var id = presentId.apply(PartitionId.parse(item.partitionId()));
        var key = new AckKey(id, group);
        acksByIndex.computeIfAbsent(key, none -> new LinkedHashMap<>()).put(i, item);
      }
    }
    // An acknowledgement that names no lease is bound by the leases that the request names
    // elsewhere: in requiredLeases, or in its other acknowledgements. LeaseRule says how.
    var named = new HashSet<>(request.requiredLeases());
    var all = acksByIndex.values().stream().flatMap(items -> items.values().stream()).toList();
    var leaseIds = all.stream().map(AckItem::leaseId);
    leaseIds.filter(id -> id != null && !id.isEmpty()).forEach(named::add);
    var accepted = named.stream().map(AckBatch::leaseId).collect(Collectors.toSet());
    var unnamed =
        new LeaseRule(
            null, request.requiredLeases().isEmpty() ? Set.of() : accepted, !named.isEmpty());
    var failed = FailedBatches.of(all);
    for (var entry : acksByIndex.entrySet()) {
      var indices = List.copyOf(entry.getValue().keySet());
      var items = List.copyOf(entry.getValue().values());
      var text = items.getFirst().partitionId();
      var id = entry.getKey().partitionId();
      if (id == null) {
        return TransactionCommand.rejected(indices.getFirst(), AckOutcome.noUuid(text), null);
      }
      var group = entry.getKey().group();
      var batch =
          new AckBatch(
              id, group, request.grants(), unnamed, items, failed, /* inTransaction= */ true);
      command.batches.put(batch, indices);
    }
    return null;
  }
}
