package dev.queencell.client.internal.work;

import dev.queencell.client.DeliveryMode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Jobs of one pop that one thread handles in order: as a rule a <em>run</em>, which is the jobs of
 * a partition that keeps order, or any other job alone.
 *
 * <p>Each job is acked when it is done. Where whole partitions are leased ({@code span}), or the
 * handler takes batches, the lane's acks are sent together, or at a stop. Thread-safe.
 */
final class Lane {
  final List<Job> jobs;

  /** The cell allows prefetching it. */
  final boolean mayWait;

  private final WorkerParts worker;
  private final Renewal lease;
  private final Delivery delivery;
  private final boolean acksTogether;
  private final AckSender.Run run;
  private final List<HandlerVerdict> unsent = new ArrayList<>(1);
  private int unsettled;

  Lane(WorkerParts worker, List<Job> jobs, Renewal lease, boolean mayWait) {
    this.worker = worker;
    this.jobs = jobs;
    this.lease = lease;
    this.mayWait = mayWait;
    var mode = jobs.getFirst().delivery();
    acksTogether = !worker.settings.oneByOne() || mode == DeliveryMode.SPAN;
    run = mode == DeliveryMode.SHARED && jobs.size() == 1 ? null : new AckSender.Run();
    unsettled = jobs.size();
    var jobFailure = worker.settings.jobFailure();
    delivery = new Delivery(jobs, worker.handler, jobFailure, worker::report, this::record);
  }

  /** Runs its jobs, and asks {@code mayBegin} before each that the handler gets alone. */
  void work(BooleanSupplier mayBegin) {
    var overdue = worker.handler.overdue;
    BooleanSupplier ends =
        () -> worker.isStopped() || lease.isLost() || overdue.holdsCallingThread();
    try {
      if (worker.settings.oneByOne()) {
        delivery.oneByOne(() -> ends.getAsBoolean() || !mayBegin.getAsBoolean());
      } else {
        delivery.together(() -> ends.getAsBoolean() || overdue.holdsPartitionOfAny(jobs));
      }
    } finally {
      send(true);
    }
  }

  /** Ends the lane, and returns its unfinished jobs to the cell, even one that is running. */
  synchronized void giveBack() {
    delivery.giveBackRest();
    send(true);
  }

  /** Sends the acks that it holds back. */
  void flush() {
    send(false);
  }

  synchronized boolean hasEnded() {
    return unsettled == 0;
  }

  private synchronized void record(HandlerVerdict verdict) {
    if (verdict.isGiveBack()) {
      worker.rules.returned();
    }
    unsent.add(verdict);
    if (!acksTogether && !verdict.message().equals(jobs.getLast())) {
      send(false);
    }
  }

  private synchronized void send(boolean endsLane) {
    int settles = endsLane ? unsettled : Math.min(unsettled, unsent.size());
    if (settles > 0 && jobs.getFirst().isLeased()) {
      unsent.forEach(verdict -> verdict.message().noteJudged());
      if (endsLane) {
        jobs.forEach(Job::noteJudged);
      }
      unsent.removeIf(verdict -> !verdict.needsAck());
      var acks = new AckSender.Acks(List.copyOf(unsent), lease, settles, run, settles == unsettled);
      worker.ackSender.add(acks);
    }
    unsettled -= settles;
    unsent.clear();
  }
}
