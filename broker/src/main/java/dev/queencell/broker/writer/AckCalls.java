package dev.queencell.broker.writer;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Brings the acknowledgements of a call to the writer and joins the outcomes. Those of one
 * partition and lease are decided together; each of the others for itself.
 */
public record AckCalls(WriterCalls calls, EngineCounters counters) {

  private record Key(String partitionId, String leaseId) {}

  public CompletableFuture<List<AckOutcome>> start(UUID tenant, String group, List<AckItem> items) {
    counters.ackRequests.increment();
    counters.ackMessages.add(items.size());
    var outcomes = new AckOutcome[items.size()];
    var parts = new ArrayList<CompletableFuture<EngineUnavailableException>>();
    for (var places : together(items)) {
      var own = new ArrayList<AckItem>(places.size());
      for (int place : places) {
        own.add(items.get(place));
      }
      var text = own.getFirst().partitionId();
      var id = PartitionId.parse(text);
      if (id == null) {
        places.forEach(i -> outcomes[i] = AckOutcome.refused(AckOutcome.noUuid(text)));
      } else {
        var decided = calls.start(tenant, term -> decided(term, tenant, group, own, id));
        parts.add(decided.handle((known, failure) -> place(places, known, failure, outcomes)));
      }
    }
    return parts.size() == 1
        ? parts.getFirst().thenApply(refusal -> joined(parts, outcomes))
        : CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
            .thenApply(done -> joined(parts, outcomes));
  }

  /** The outcomes; refused as a whole when nothing of it was done, so that it may be repeated. */
  private List<AckOutcome> joined(
      List<CompletableFuture<EngineUnavailableException>> parts, AckOutcome[] outcomes) {
    EngineUnavailableException last = null;
    int refused = 0;
    for (var part : parts) {
      var refusal = part.join();
      if (refusal != null) {
        last = refusal;
        refused++;
      }
    }
    if (last != null && refused == parts.size()) {
      throw last;
    }
    if (last != null && last.isForMove()) {
      // The proxy repeats the whole call in the next cell.
      throw EngineUnavailableException.inDoubt(last.getMessage());
    }
    for (int i = 0; i < outcomes.length; i++) {
      if (outcomes[i] == null) {
        outcomes[i] = AckOutcome.refused(AckOutcome.FLUSH_FAILED);
      }
      if (!outcomes[i].success()) {
        counters.ackFailed.increment();
      }
    }
    return Arrays.asList(outcomes);
  }

  /** The places of those that are decided together. */
  private static Collection<List<Integer>> together(List<AckItem> items) {
    if (items.size() == 1) {
      return List.of(List.of(0));
    }
    Map<Key, List<Integer>> places = new LinkedHashMap<>();
    Key last = null;
    List<Integer> ofLast = null;
    for (int i = 0; i < items.size(); i++) {
      var item = items.get(i);
      var lease = item.leaseId() == null ? "" : item.leaseId();
      if (last == null
          || !last.leaseId.equals(lease)
          || !Objects.equals(last.partitionId, item.partitionId())) {
        last = new Key(item.partitionId(), lease);
        ofLast = places.computeIfAbsent(last, key -> new ArrayList<>());
      }
      ofLast.add(i);
    }
    return places.values();
  }

  private static CompletableFuture<AckOutcome[]> decided(
      Term term, UUID tenant, String group, List<AckItem> items, PartitionId named) {
    var partitionId = term.moving.present(tenant, named);
    if (term.queues.find(tenant, partitionId.queue()) == null) {
      return CompletableFuture.completedFuture(AckWork.refused(items.size(), AckOutcome.NOT_OWNED));
    }
    return term.start(new AckWork(tenant, group, partitionId, items));
  }

  /** Fills in the outcomes of a part, if known; returns the refusal when nothing of it was done. */
  private static EngineUnavailableException place(
      List<Integer> places, AckOutcome[] known, Throwable failure, AckOutcome[] outcomes) {
    if (WriterCalls.cause(failure) instanceof EngineUnavailableException refusal) {
      return refusal.inDoubt() ? null : refusal;
    }
    if (failure != null) {
      throw new IllegalStateException(failure);
    }
    for (int i = 0; i < known.length; i++) {
      outcomes[places.get(i)] = known[i];
    }
    return null;
  }
}
