package dev.queencell.client.internal.work;

import dev.queencell.client.QueenException;
import dev.queencell.client.internal.http.Backoff;
import dev.queencell.client.internal.http.Hangup;
import dev.queencell.client.internal.http.RatePace;
import dev.queencell.client.internal.json.PopResponse;

/**
 * A worker's thread that pops whenever the {@link JobScheduler} allows it.
 *
 * <p>A pop carries the waiting acks, which then share its commit. They are resent alone if the
 * request fails. Near the rate limit a pop waits, so that it takes more messages and leaves
 * requests to producers; see {@link RatePace}.
 */
final class Poller {
  private static final int BATCH_OF_WHOLE_POP = 200;

  private final WorkerParts worker;
  private final Lanes lanes;
  private final PopQuery request;
  private final Hangup hangup = new Hangup();
  private boolean isSpan;

  Poller(WorkerParts worker) {
    this.worker = worker;
    lanes = new Lanes(worker);
    var settings = worker.settings;
    int batch = settings.oneByOne() ? Rules.RUN_JOBS : BATCH_OF_WHOLE_POP;
    request = settings.pop().ofWorker(settings.leaseSeconds(), batch);
  }

  /** Pops until the worker stops. */
  void run() {
    int failuresInARow = 0;
    for (var pop = worker.scheduler.nextPop(); pop != null; pop = worker.scheduler.nextPop()) {
      try {
        long sentNanos = System.nanoTime();
        var popped = send(pop);
        failuresInARow = 0;
        isSpan = popped.size() > 0 ? popped.hasSpans() : isSpan;
        if (popped.isUndeclaredSpan()) {
          worker.warnOfSpan();
        }
        lanes.start(pop, popped, sentNanos);
      } catch (RuntimeException | Error e) {
        if (!worker.isStopped()) {
          worker.report(e);
          worker.pause(Backoff.ofWorkerMs(++failuresInARow));
        }
      } finally {
        worker.scheduler.popEnded();
      }
      pace();
    }
  }

  /** Ends the pop in flight, and prevents all later ones. */
  void hangUp() {
    hangup.request();
  }

  private void pace() {
    long shortfallMs = worker.settings.requests().pace().shortfallMs();
    worker.rules.pace((double) shortfallMs, shortfallMs == 0 ? 0 : completing());
    if (shortfallMs > 0) {
      worker.pause((long) worker.rules.pauseMs());
    }
  }

  private int completing() {
    var jobs = worker.scheduler.runningLanes().stream().flatMap(lane -> lane.jobs.stream());
    return (int) jobs.filter(Job::isCompleting).count();
  }

  /** A program's own number of partitions is a maximum, but in {@code span} a minimum. */
  private PopQuery queryOf(Rules.Pop pop) {
    if (!worker.settings.splitsPops() && !worker.rules.expectsSuspect()) {
      return request;
    }
    int own = request.partitions() > 0 ? request.partitions() : pop.partitions();
    int partitions = isSpan ? Math.max(own, pop.partitions()) : Math.min(own, pop.partitions());
    return request.withSize(pop.jobs(), partitions);
  }

  private PopResponse send(Rules.Pop pop) {
    var ride = worker.ackSender.board(pop, request);
    try {
      var query = ride.waits() ? queryOf(pop) : queryOf(pop).waitUpTo(0);
      return ride.acks().batch.size() == 0 ? poll(query) : ackAndPoll(ride.acks(), query);
    } finally {
      worker.ackSender.arrived(ride);
    }
  }

  private PopResponse poll(PopQuery pop) {
    if (!hangup.begin()) {
      return PopResponse.EMPTY;
    }
    try {
      var popped = worker.requests.pop(pop, hangup);
      worker.pollFailure = null;
      return popped;
    } catch (RuntimeException e) {
      worker.pollFailure = worker.isStopped() ? worker.pollFailure : e;
      throw e;
    } finally {
      hangup.end();
    }
  }

  /** If the pop fails, the next {@link #poll} meets the same error and reports it. */
  private PopResponse ackAndPoll(AckSender.Load acks, PopQuery pop) {
    Throwable thrown = null;
    ConsumerRequests.AckedPop result = null;
    try {
      result = hangup.begin() ? worker.requests.ackAndPop(acks.batch, pop, hangup) : null;
    } catch (RuntimeException | Error e) {
      thrown = e;
    } finally {
      hangup.end();
    }
    if (result != null) {
      if (!result.repeated()) {
        acks.check(result.acked());
      }
      if (result.popRefused().isEmpty()) {
        worker.pollFailure = null;
      }
      return result.popped();
    }
    if (thrown != null && !worker.isStopped()) {
      worker.report(thrown);
    }
    acks.sendAlone(thrown instanceof QueenException e && e.outcomeUnknown());
    return PopResponse.EMPTY;
  }
}
