package dev.queencell.broker.writer;

import dev.queencell.api.targets.TargetCall;
import dev.queencell.api.targets.TargetCall.Outcome;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.TargetCommands.Change;
import dev.queencell.broker.engine.TargetCommands.Due;
import dev.queencell.broker.engine.TargetCommands.View;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.writer.calls.TargetCalls;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Acts as the proxy's deliverer for one queue of a {@link Simulation}: pops only when listed. */
final class SimulatedDeliverer {
  private final SimulatedQueue queue;
  private CompletableFuture<List<Due>> poll;
  private OwnerEngine polled;
  private long revision;

  SimulatedDeliverer(SimulatedQueue queue) {
    this.queue = queue;
  }

  private TargetCalls calls() {
    return new TargetCalls(queue.simulation().engine().calls());
  }

  void setTarget(int concurrency) {
    var change =
        new Change(
            queue.name(),
            "http://127.0.0.1:1/",
            List.of("secret"),
            null,
            OptionalInt.empty(),
            OptionalInt.of(concurrency),
            null,
            false);
    revision = calls().putTarget(queue.tenant(), change, QueueCaps.NONE).view().target().revision();
  }

  View view() {
    return calls().target(queue.tenant(), queue.name()).orElseThrow();
  }

  /** Takes the listing, if there is one by now; otherwise a poll stays open. */
  boolean isListed() {
    if (polled != queue.simulation().engine()) {
      // The poll of a broker that was killed never ends.
      polled = queue.simulation().engine();
      poll = null;
    }
    while (poll == null || poll.isDone()) {
      if (poll != null && !poll.join().isEmpty()) {
        poll = null;
        return true;
      }
      poll = calls().awaitDueTargets();
    }
    return false;
  }

  /** Acts as a proxy that has just started. */
  void restart() {
    calls().relistTargets();
  }

  List<Received> pop() {
    return startPop(0).join();
  }

  CompletableFuture<List<Received>> startPop(long waitMs) {
    return queue.start(1_000, waitMs, null, SimulatedQueue.ORDINARY.ofTarget(revision));
  }

  void end(Received message, Outcome outcome) {
    end(message, outcome, 0);
  }

  void end(Received message, Outcome outcome, int restSeconds) {
    var status =
        switch (outcome) {
          case COMPLETED -> AckStatus.COMPLETED;
          case POSTPONED -> AckStatus.POSTPONE;
          case GATEWAY, TIMEOUT, FAILED -> AckStatus.FAILED;
          default -> AckStatus.GIVE_BACK;
        };
    var call = new TargetCall(revision, outcome, restSeconds);
    queue.ack(SimulatedQueue.item(message, status).after(call));
  }

  /** Reports that the proxy has cut a call, with so much of its time limit left. */
  void cut(Received message, int leftSeconds) {
    var item = SimulatedQueue.item(message, AckStatus.GIVE_BACK);
    queue.ack(
        new AckItem(
            item.transactionId(),
            item.partitionId(),
            item.status(),
            item.leaseId(),
            null,
            true,
            item.offset(),
            leftSeconds * 1_000,
            new TargetCall(revision, Outcome.CUT, 0)));
  }

  /** Calls an endpoint that responds at once, until nothing is listed; returns the calls. */
  int deliver(Function<Received, Outcome> endpoint) {
    int calls = 0;
    while (isListed()) {
      for (var message : pop()) {
        end(message, endpoint.apply(message));
        calls++;
      }
    }
    return calls;
  }

  /** The same after each of some steps of time. */
  int deliver(int steps, Duration step, Function<Received, Outcome> endpoint) {
    int calls = deliver(endpoint);
    for (int i = 0; i < steps; i++) {
      queue.simulation().pass(step);
      calls += deliver(endpoint);
    }
    return calls;
  }
}
