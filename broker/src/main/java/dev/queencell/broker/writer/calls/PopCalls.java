package dev.queencell.broker.writer.calls;

import dev.queencell.broker.host.Clock;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterParts;
import dev.queencell.broker.writer.pop.PopCommand;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Submits pops to the current writer, or to the next one during a reload, and releases the leases
 * of responses that did not reach their consumer. Thread-safe.
 */
record PopCalls(WriterCalls calls) implements PopCommand.Calls {

  @Override
  public Clock clock() {
    return calls.clock;
  }

  @Override
  public void enter(PopCommand pop) {
    var term = calls.termNow();
    if (term == null) {
      pop.waitForTerm();
    } else {
      term.post(pop);
    }
  }

  @Override
  public CompletableFuture<?> nextTerm(PopCommand pop) {
    return pop.waits
        ? calls.terms.servingParked(pop.tenant)
        : calls.terms.serving(pop.tenant, pop.cameNanos + WriterCalls.RESPONSE_NANOS_MAX);
  }

  @Override
  public void forget(PopCommand pop) {
    pop.stopWaitingForTerm();
    var term = calls.termNow();
    if (term != null) {
      var _ = term.tell(pop.tenant, writer -> writer.parked.leave(pop));
    }
  }

  @Override
  public void giveBack(PopCommand pop, UUID leaseId) {
    if (leaseId != null) {
      Consumer<WriterParts> giveBack =
          writer -> writer.leases.giveBack(pop.tenant, leaseId, pop.number);
      var _ = calls.start(pop.tenant, term -> term.tell(pop.tenant, giveBack));
    }
  }
}
