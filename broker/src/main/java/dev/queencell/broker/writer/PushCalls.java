package dev.queencell.broker.writer;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Brings pushes to the writer. The items of a push whose commit takes too long are answered as in
 * doubt.
 */
public final class PushCalls {
  private final EngineCounters counters;

  public PushCalls(EngineCounters counters) {
    this.counters = counters;
  }

  public CompletableFuture<List<PushOutcome>> start(Term term, UUID tenant, List<PushItem> items) {
    counters.pushRequests.increment();

    var work = new PushWork(tenant, items);
    term.post(work);
    return WriterCalls.later(work.future)
        .thenApply(
            outcomes -> {
              counters.pushMessages.add(items.size());
              return outcomes == null ? failed(items, PushOutcome.IN_DOUBT) : outcomes;
            });
  }

  private static List<PushOutcome> failed(List<PushItem> items, String reason) {
    return items.stream().map(item -> PushOutcome.failed(item.transactionId(), reason)).toList();
  }
}
