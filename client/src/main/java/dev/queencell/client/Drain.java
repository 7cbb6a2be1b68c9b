package dev.queencell.client;

import java.util.ArrayList;
import java.util.function.Consumer;

/** Handles the due jobs of a queue on the calling thread; see {@link QueenClient#drain}. */
final class Drain {
  /** A pop that does not wait may miss messages that the broker has yet to read. */
  private static final long WAIT_MS = 500;

  private Drain() {}

  static void run(QueenClient client, Consumption.Settings settings, Delivery.Handler handler) {
    var pop =
        settings
            .request()
            .withDefaultBatch(JobScheduler.BATCH)
            .ofWorker(settings.leaseSeconds())
            .waitUpTo(WAIT_MS);
    var assertions = new ArrayList<AssertionError>();
    Consumer<RuntimeException> onFailure =
        failure -> {
          if (failure.getCause() instanceof AssertionError assertion) {
            assertions.add(assertion);
          }
          settings.onFailure().accept(failure);
        };
    for (var popped = client.pop(pop); !popped.isEmpty(); popped = client.pop(pop)) {
      var jobs = popped.handledBy(client.completions, () -> false).messages();
      var verdicts = new ArrayList<HandlerVerdict>();
      new Delivery(jobs, handler, onFailure, verdicts::add).oneByOne(() -> !assertions.isEmpty());
      var acks = HandlerVerdict.acksOf(pop.groupName(), verdicts);
      boolean isAcked = acks.size() == 0 || client.ack(acks).allSucceeded();
      if (!assertions.isEmpty()) {
        throw assertions.getFirst();
      }
      if (!isAcked) {
        throw new IllegalStateException("a lease ended before its messages were handled");
      }
    }
  }
}
