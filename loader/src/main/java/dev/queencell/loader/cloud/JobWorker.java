package dev.queencell.loader.cloud;

import dev.queencell.client.AckBatch;
import dev.queencell.client.AckStatus;
import dev.queencell.client.PopResult;
import dev.queencell.client.PoppedMessage;
import dev.queencell.client.QueenException;
import dev.queencell.loader.account.Cause;
import dev.queencell.loader.account.Leases;
import dev.queencell.loader.account.Place;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.Member;
import dev.queencell.loader.run.PollingWorker;
import dev.queencell.loader.run.RunOptions;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A simulated worker that pops one job, waits for the job's duration, and acks the job. It renews
 * the lease of a long job, and retries an ack for one lease length, so that it survives a restart
 * of the broker.
 */
final class JobWorker extends PollingWorker {
  private static final long ACK_AGAIN_MS = 200;

  private final Jobs jobs;
  private final Leases leases;
  private final long jobNanos;
  private final int leaseSeconds;
  private final long leaseNanos;
  private final AckBatch acks;

  JobWorker(Bench bench, Member member, Jobs jobs, Leases leases) {
    super(bench, member, bench.pop(member));
    this.jobs = jobs;
    this.leases = leases;
    jobNanos = TimeUnit.MILLISECONDS.toNanos(bench.options.get(WorkOptions.JOB_MS));
    leaseSeconds = bench.options.get(RunOptions.LEASE_TIME);
    leaseNanos = TimeUnit.SECONDS.toNanos(leaseSeconds);
    acks = new AckBatch(member.group());
  }

  @Override
  protected void handle(PopResult popped) {
    var message = popped.message(0);
    var job = read(message);
    if (job == null) {
      ack(acks.clear().add(message, AckStatus.COMPLETED), 1);
      return;
    }
    var window = bench.meter().window;
    long pushedNanos = window.runStartNanos + TimeUnit.MICROSECONDS.toNanos(stamp.sentMicros);
    long notBefore = pushedNanos - popSentNanos > 0 ? pushedNanos : popSentNanos;
    var lease =
        leases.take(member.index(), job.partition(), message.offset(), notBefore, leaseNanos);
    long doneNanos = bench.now() + jobNanos;
    if (!work(message, lease, jobs.isStuck(job) ? window::endNanos : () -> doneNanos)) {
      lease.release();
      account.causes.add(Cause.LEASES_EXPIRED, 1);
    } else if (jobs.fails(job)) {
      account.causes.add(Cause.NACKED, 1);
      acks.clear().add(message, AckStatus.FAILED, "failed on purpose");
      settle(lease);
    } else {
      complete(message, job, lease);
    }
  }

  /** Waits until the job's end, and renews its lease meanwhile; false when the lease is lost. */
  private boolean work(PoppedMessage message, Leases.Lease lease, LongSupplier endNanos) {
    long renewEveryNanos = leaseNanos / 3;
    while (!stopped && endNanos.getAsLong() - bench.now() > renewEveryNanos) {
      pause(TimeUnit.NANOSECONDS.toMillis(renewEveryNanos));
      long sentNanos = bench.now();
      try {
        if (member.client().extendLease(message.leaseId(), leaseSeconds) == 0) {
          return false;
        }
        lease.renewed(sentNanos + leaseNanos);
      } catch (QueenException e) {
        bench.meter().error("renew", e.kind());
      }
    }
    pause(Math.ceilDiv(endNanos.getAsLong() - bench.now(), TimeUnit.MILLISECONDS.toNanos(1)));
    return true;
  }

  private void complete(PoppedMessage message, Place job, Leases.Lease lease) {
    boolean first = bench.tracker.deliver(member.index(), stamp).isFirst();
    delivered(first, message.payloadLength(), bench.now());
    acks.clear().add(message, AckStatus.COMPLETED);
    var outcome = settle(lease);
    if (outcome == Outcome.DONE) {
      lease.completed();
    }
    if (outcome != Outcome.NOT_DONE) {
      completed(List.of(job));
    }
  }

  private enum Outcome {
    DONE,
    NOT_DONE,
    UNKNOWN
  }

  /** Retries the ack until it gets a response, or the lease has certainly expired. */
  private Outcome settle(Leases.Lease lease) {
    lease.release();
    var unlessDone = Outcome.NOT_DONE;
    for (long startNanos = bench.now(); ; pause(ACK_AGAIN_MS)) {
      try {
        if (send(acks, 1).allSucceeded()) {
          return Outcome.DONE;
        }
        bench.meter().error("ack", "refused");
        return unlessDone;
      } catch (QueenException e) {
        bench.meter().error("ack", e.kind());
        unlessDone = e.outcomeUnknown() ? Outcome.UNKNOWN : unlessDone;
        if (stopped || bench.now() - startNanos > leaseNanos) {
          account.caused(Cause.ACKS_FAILED, 1);
          return unlessDone;
        }
      }
    }
  }
}
