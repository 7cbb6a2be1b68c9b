package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Clock;
import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopTicket;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Brings pops to the writer of the term that serves now, or of the next one, and takes back what
 * did not reach its consumer. Thread-safe.
 */
public record PopCalls(Terms terms, WriterCalls calls, EngineCounters counters)
    implements PopWork.Calls {

  public PopTicket start(PopRequest request) {
    counters.popRequests.increment();
    if (terms.role() == Role.STANDBY) {
      throw terms.refusal();
    }
    // One more waiting consumer than there is room for is answered at once; it will ask again.
    boolean waits = request.waitMs() > 0 && counters.parked.sum() < Limits.PARKED_CONSUMERS_MAX;
    var work = new PopWork(request, waits, this);
    enter(work);
    return work;
  }

  @Override
  public Clock clock() {
    return terms.clock();
  }

  @Override
  public void enter(PopWork pop) {
    var term = terms.now();
    if (term == null) {
      pop.waitForTerm();
    } else {
      term.post(pop);
    }
  }

  @Override
  public CompletableFuture<?> nextTerm(PopWork pop) {
    return pop.waits
        ? terms.servingParked(pop.tenant)
        : terms.serving(pop.tenant, pop.cameNanos + WriterCalls.ANSWER_NANOS_MAX);
  }

  @Override
  public void forget(PopWork pop) {
    pop.stopWaitingForTerm();
    var term = terms.now();
    if (term != null) {
      var _ = term.tell(pop.tenant, writer -> writer.delivery.pops.leave(pop));
    }
  }

  @Override
  public void giveBack(PopWork pop, UUID leaseId) {
    if (leaseId != null) {
      Consumer<Writer> giveBack = writer -> writer.delivery.leases.giveBack(pop, leaseId);
      var _ = calls.start(pop.tenant, term -> term.tell(pop.tenant, giveBack));
    }
  }
}
