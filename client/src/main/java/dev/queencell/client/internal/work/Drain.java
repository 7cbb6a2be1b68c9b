package dev.queencell.client.internal.work;

import java.util.ArrayList;
import java.util.function.Consumer;

/** Handles the due jobs of a queue on the calling thread; see {@code QueenClient.drain}. */
public final class Drain {
  /** A pop that does not wait may miss messages that the broker has yet to read. */
  private static final long WAIT_MS = 500;

  private Drain() {}

  public static void run(WorkerSettings settings) {
    var requests = new ConsumerRequests(settings.requests());
    var poll = settings.pop().ofWorker(settings.leaseSeconds(), Rules.RUN_JOBS).waitUpTo(WAIT_MS);
    var assertions = new ArrayList<AssertionError>();
    Consumer<RuntimeException> onFailure =
        failure -> {
          if (failure.getCause() instanceof AssertionError assertion) {
            assertions.add(assertion);
          }
          settings.onFailure().accept(failure);
        };
    for (var popped = requests.pop(poll, null);
        popped.size() > 0;
        popped = requests.pop(poll, null)) {
      var jobs = Job.allOf(popped, () -> false);
      var verdicts = new ArrayList<HandlerVerdict>();
      new Delivery(jobs, settings.handler(), settings.jobFailure(), onFailure, verdicts::add)
          .oneByOne(() -> !assertions.isEmpty());
      var acks = HandlerVerdict.acksOf(poll.group(), verdicts);
      boolean isAcked = acks.size() == 0 || requests.ack(acks).allSucceeded();
      if (!assertions.isEmpty()) {
        throw assertions.getFirst();
      }
      if (!isAcked) {
        throw new IllegalStateException("a lease ended before its messages were handled");
      }
    }
  }
}
