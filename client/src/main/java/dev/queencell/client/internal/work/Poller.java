package dev.queencell.client.internal.work;

import dev.queencell.client.QueenException;
import dev.queencell.client.internal.http.Backoff;
import dev.queencell.client.internal.http.Hangup;
import dev.queencell.client.internal.http.RatePace;
import dev.queencell.client.internal.json.PopResponse;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A worker's thread that pops whenever the {@link JobScheduler} allows it.
 *
 * <p>A pop carries the waiting acks, which then share its commit. They are resent alone if the
 * request fails. Near the rate limit a pop waits, so that it takes more messages and leaves
 * requests to producers; see {@link RatePace}.
 */
final class Poller {
  private static final long PAUSE_MS_MAX = 4_000;

  private final WorkerParts worker;
  private final Lanes lanes;
  private final Hangup hangup = new Hangup();
  private int failuresInARow;
  private long poppedNanos = System.nanoTime();

  Poller(WorkerParts worker) {
    this.worker = worker;
    lanes = new Lanes(worker);
  }

  /** Pops until the worker stops. */
  void run() {
    for (var pop = nextPop(); pop != null; pop = nextPop()) {
      var popped = PopResponse.EMPTY;
      List<JobBuffer.Lane> brought = List.of();
      try {
        long sentNanos = System.nanoTime();
        popped = send(pop);
        poppedNanos = System.nanoTime();
        failuresInARow = 0;
        if (popped.isUndeclaredSpan()) {
          worker.warnOfSpan();
        }
        brought = popped.size() == 0 ? brought : lanes.of(popped, sentNanos);
      } catch (RuntimeException | Error e) {
        if (!worker.isStopped()) {
          worker.report(e);
          worker.pause(Backoff.ofWorkerMs(++failuresInARow));
        }
      } finally {
        worker.scheduler.popped(pop, popped, brought);
      }
    }
    worker.giveBack(worker.scheduler.takeWaiting());
  }

  /** Ends the pop in flight, and prevents all later ones. */
  void hangUp() {
    hangup.request();
  }

  private PopQuery nextPop() {
    long pauseMs = worker.withinLease(Math.min(PAUSE_MS_MAX, worker.pace.shortfallMs()));
    if (pauseMs > 0) {
      long sinceMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - poppedNanos);
      worker.pause(pauseMs - sinceMs);
    }
    return worker.scheduler.nextPop();
  }

  private PopResponse send(PopQuery pop) {
    var ride = worker.ackSender.board(pop);
    try {
      return ride.acks().batch.size() == 0 ? poll(ride.pop()) : ackAndPoll(ride.acks(), ride.pop());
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
