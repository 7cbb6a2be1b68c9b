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
import java.util.concurrent.TimeoutException;

/**
 * Brings the acknowledgements of a call to the writer and joins the outcomes. Those of one
 * partition and lease are decided together; each of the others for itself.
 */
public final class AckCalls {
  private final WriterCalls calls;
  private final EngineCounters counters;

  public AckCalls(WriterCalls calls, EngineCounters counters) {
    this.calls = calls;
    this.counters = counters;
  }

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
      var part = part(tenant, group, own, places, outcomes);
      if (part != null) {
        parts.add(part);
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

  /**
   * Starts the items of one partition and lease; null when there is no place for them. Its value is
   * why nothing was done of them, if so.
   */
  private CompletableFuture<EngineUnavailableException> part(
      UUID tenant, String group, List<AckItem> items, List<Integer> places, AckOutcome[] outcomes) {
    var partitionText = items.getFirst().partitionId();
    var partitionId = PartitionId.parse(partitionText);
    if (partitionId == null) {
      refuse(places, "invalid input syntax for type uuid: \"" + partitionText + "\"", outcomes);
      return null;
    }
    return calls
        .start(
            tenant,
            term -> decided(term, tenant, group, items, term.moving.present(tenant, partitionId)))
        .handle((known, failure) -> place(places, known, WriterCalls.cause(failure), outcomes));
  }

  private CompletableFuture<AckOutcome[]> decided(
      Term term, UUID tenant, String group, List<AckItem> items, PartitionId partitionId) {
    var queue = term.queues.find(partitionId.queue());
    if (queue == null || !queue.key.tenant().equals(tenant)) {
      counters.ackFailed.add(items.size());
      var all = new AckOutcome[items.size()];
      Arrays.fill(all, AckOutcome.refused(AckOutcome.NOT_OWNED));
      return CompletableFuture.completedFuture(all);
    }
    var work = new AckWork(tenant, group, partitionId, items, counters);
    term.post(work);
    return work.future;
  }

  /** Says what became of the items of a part; the refusal when that is nothing. */
  private EngineUnavailableException place(
      List<Integer> places, AckOutcome[] known, Throwable failure, AckOutcome[] outcomes) {
    switch (failure) {
      case null -> {
        for (int i = 0; i < places.size(); i++) {
          outcomes[places.get(i)] = known[i];
        }
      }
      case EngineUnavailableException refusal when !refusal.inDoubt() -> {
        return refusal;
      }
      case EngineUnavailableException inDoubt -> refuse(places, AckOutcome.FLUSH_FAILED, outcomes);
      case TimeoutException inDoubt -> refuse(places, AckOutcome.FLUSH_FAILED, outcomes);
      default -> throw new IllegalStateException(failure);
    }
    return null;
  }

  private void refuse(List<Integer> places, String why, AckOutcome[] outcomes) {
    places.forEach(i -> outcomes[i] = AckOutcome.refused(why));
    counters.ackFailed.add(places.size());
  }
}
