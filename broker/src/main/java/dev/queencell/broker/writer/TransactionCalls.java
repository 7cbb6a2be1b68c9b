package dev.queencell.broker.writer;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.Transactions;
import dev.queencell.broker.engine.Transactions.Reason;
import dev.queencell.broker.writer.AckGroup.LeaseRule;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Brings transactions to the writer, each as one {@link TransactionWork}, and decides which lease
 * each of their acknowledgements is held to. Thread-safe.
 */
public final class TransactionCalls implements Transactions {

  private static final Outcome NOTHING_TO_DO = Outcome.done(List.of());

  private final WriterCalls calls;

  public TransactionCalls(WriterCalls calls) {
    this.calls = calls;
  }

  private record AckKey(String partitionId, String group) {}

  @Override
  public Outcome execute(Request request) {
    return execute(request, List.of());
  }

  /** The same, with riders. */
  public Outcome execute(Request request, List<Rider> riders) {
    return calls.inOneTerm(term -> execute(request, null, riders, term));
  }

  /**
   * The same, in a term.
   *
   * @param removal of a dead letter, to happen with it; null for none
   */
  public Outcome execute(Request request, DeadLetterRemoval removal, Term term) {
    return execute(request, removal, List.of(), term);
  }

  private static Outcome execute(
      Request request, DeadLetterRemoval removal, List<Rider> riders, Term term) {
    if (request.operations().isEmpty() && riders.isEmpty()) {
      return NOTHING_TO_DO;
    }
    var work = new TransactionWork(request, removal, riders);
    var refusal = addOperations(request, term, work);
    if (refusal != null) {
      return refusal;
    }
    term.post(work);
    var outcome = WriterCalls.joined(work.future);
    count(request, outcome, term.counters);
    return outcome;
  }

  /** Runs a rider as a transaction of its own; false when the rider has refused. */
  public boolean ride(UUID tenant, Rider rider) {
    return calls.inOneTerm(term -> WriterCalls.joined(start(term, tenant, rider)));
  }

  /**
   * Starts the same in a term.
   *
   * @param tenant whose turn it takes; null: the broker's own
   */
  public static CompletableFuture<Boolean> start(Term term, UUID tenant, Rider rider) {
    var request = new Request(tenant == null ? WriterTask.HOUSE : tenant, List.of(), List.of());
    var work = new TransactionWork(request, null, List.of(rider));
    term.post(work);
    return work.future.thenApply(
        outcome -> {
          if (outcome.reason() == Reason.DB_ERROR) {
            throw new EngineUnavailableException(outcome.error(), null);
          }
          return outcome.reason() == null;
        });
  }

  private static void count(Request request, Outcome outcome, EngineCounters counters) {
    if (outcome.reason() == null) {
      long pushes = request.operations().stream().filter(Push.class::isInstance).count();
      counters.pushMessages.add(pushes);
      counters.ackMessages.add(request.operations().size() - pushes);
    }
  }

  /** Adds every operation to the work; the refusal of one that can't be done, else null. */
  private static Outcome addOperations(Request request, Term term, TransactionWork work) {
    Map<AckKey, List<Integer>> acks = new LinkedHashMap<>();
    for (int i = 0; i < request.operations().size(); i++) {
      switch (request.operations().get(i)) {
        case Push push -> work.add(i, push);
        case Ack(var group, var item) ->
            acks.computeIfAbsent(new AckKey(item.partitionId(), group), key -> new ArrayList<>())
                .add(i);
      }
    }
    boolean anyLease = !request.requiredLeases().isEmpty();
    for (var operation : request.operations()) {
      anyLease |= operation instanceof Ack(_, var item) && names(item);
    }
    var accepted = accepted(request);
    for (var entry : acks.entrySet()) {
      var text = entry.getKey().partitionId();
      var partitionId = term.moving.present(request.tenant(), PartitionId.parse(text));
      var queue = partitionId == null ? null : term.queues.find(partitionId.queue());
      if (queue == null || !queue.key.tenant().equals(request.tenant())) {
        return TransactionWork.rejected(
            entry.getValue().getFirst(),
            partitionId == null
                ? "invalid input syntax for type uuid: \"" + text + "\""
                : AckOutcome.NOT_OWNED);
      }
      var own = ownLeases(request, entry.getValue());
      if (own.size() > 1) {
        // A span has one holder.
        return TransactionWork.rejected(entry.getValue().getFirst(), AckOutcome.LEASE_INVALID);
      }
      var rule =
          own.isEmpty()
              ? new LeaseRule(null, accepted, anyLease)
              : LeaseRule.of(own.iterator().next());
      work.add(entry.getValue(), partitionId, rule, request);
    }
    return null;
  }

  private static Set<String> ownLeases(Request request, List<Integer> indices) {
    var own = new HashSet<String>();
    for (int index : indices) {
      if (request.operations().get(index) instanceof Ack(_, var item) && names(item)) {
        own.add(item.leaseId());
      }
    }
    return own;
  }

  /** The lease ids that a request's acknowledgements may use without naming one themselves. */
  private static Set<UUID> accepted(Request request) {
    var accepted = new HashSet<UUID>();
    for (var text : request.requiredLeases()) {
      accepted.add(AckGroup.leaseId(text));
    }
    if (!accepted.isEmpty()) {
      for (var operation : request.operations()) {
        if (operation instanceof Ack(_, var item) && names(item)) {
          accepted.add(AckGroup.leaseId(item.leaseId()));
        }
      }
    }
    return accepted;
  }

  private static boolean names(AckItem item) {
    return item.leaseId() != null && !item.leaseId().isEmpty();
  }
}
