package dev.queencell.client.internal.work;

import dev.queencell.client.internal.http.RatePace;
import dev.queencell.client.internal.http.Refusals;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/** What the threads of one {@link Worker} share. Thread-safe. */
final class WorkerParts {
  static final long LONG_JOB_LEASES = 5;

  private static final long ACK_PAUSE_MS = 1_000;

  final WorkerSettings settings;
  final ConsumerRequests requests;
  final RatePace pace;

  /** One for all handler threads; with a handler of batches, or with auto-ack, one for each. */
  final int pollers;

  final CompletableFuture<Void> stop = new CompletableFuture<>();
  final TimedHandler handler;
  final JobScheduler scheduler;
  final AckRetries acks;
  final AckSender ackSender;
  final HeldAcks heldAcks;
  final ScheduledThreadPoolExecutor timers;

  /** Why the last pop has failed; null if it has not. */
  volatile RuntimeException pollFailure;

  private final AtomicBoolean hasWarnedOfSpan = new AtomicBoolean();

  WorkerParts(WorkerSettings settings) {
    this.settings = settings;
    requests = new ConsumerRequests(settings.requests());
    pace = settings.requests().pace();
    int threads = settings.threads();
    int leaseSeconds = settings.leaseSeconds();
    var request = settings.pop().ofWorker(leaseSeconds);
    boolean splitsPops = settings.oneByOne() && !request.isAutoAck();
    pollers = splitsPops ? 1 : threads;
    var prefetch = new Prefetch(threads, request.withDefaultBatch(Integer.MAX_VALUE).batchSize());
    int batch = settings.oneByOne() ? JobScheduler.BATCH : JobScheduler.BATCH_OF_BATCH_HANDLER;
    var pop = splitsPops ? request : request.withDefaultBatch(batch);
    scheduler = new JobScheduler(pop, splitsPops, prefetch, this::giveBackLateAfter);
    var overdue = new OverdueCalls(settings.maxOverdue(), stop);
    handler =
        new TimedHandler(settings.handler(), settings.timeLimit(), overdue, prefetch::jobEnded);
    acks = new AckRetries(requests::ack, leaseSeconds, this::isStopped, this::report);
    ackSender =
        new AckSender(
            request.group(),
            acks,
            request.carriesAcks() ? pollers : 0,
            task -> new LoopThread(task, "queen-acks"),
            () -> pace.shortfallMs() == 0 ? 0 : withinLease(ACK_PAUSE_MS));
    heldAcks = new HeldAcks(ackSender);
    // A renewal holds its thread for a request, so the buffer's timer needs one more.
    timers =
        new ScheduledThreadPoolExecutor(threads + 1, task -> new LoopThread(task, "queen-timer"));
    timers.setRemoveOnCancelPolicy(true);
    Runnable logLongJobs = () -> handler.logLongCalls(LONG_JOB_LEASES * leaseSeconds);
    var ignored =
        timers.scheduleWithFixedDelay(logLongJobs, leaseSeconds, leaseSeconds, TimeUnit.SECONDS);
  }

  String group() {
    return settings.pop().group();
  }

  boolean isStopped() {
    return stop.isDone();
  }

  void stop() {

    stop.complete(null);
    scheduler.close();
    heldAcks.flush();
    ackSender.flush();
  }

  /** Waits, unless the worker stops meanwhile. */
  void pause(long waitMs) {
    try {
      stop.get(waitMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      // The pause is over.
    }
  }

  long withinLease(long pauseMs) {
    return Math.min(pauseMs, settings.leaseSeconds() * 1000L / 4);
  }

  void giveBack(List<JobBuffer.Lane> lanes) {
    if (!lanes.isEmpty()) {
      lanes.forEach(lane -> lane.giveBack().run());
      ackSender.flush();
    }
  }

  private void giveBackLateAfter(long nanos) {
    var ignored =
        timers.schedule(() -> giveBack(scheduler.takeLate()), nanos, TimeUnit.NANOSECONDS);
  }

  void warnOfSpan() {
    if (!hasWarnedOfSpan.getAndSet(true)) {
      WorkerSettings.LOG.warn(
          "an earlier pop has given this worker's group of queue {} the delivery mode span, so one"
              + " job can hold up all others; to change that, declare the queue with delivery"
              + " \"jobs\", using an admin key",
          settings.pop().queue());
    }
  }

  /** A listener's exception does not end the loop. */
  void report(Throwable failure) {
    if (Refusals.isRateLimit(failure)) {
      settings.requests().warnings().refusedAtLimit(failure.getMessage());
    }
    try {
      settings
          .onFailure()
          .accept(failure instanceof RuntimeException e ? e : new IllegalStateException(failure));
    } catch (Throwable e) {
      WorkerSettings.LOG.warn("the listener failed on: {}", failure.getMessage(), e);
    }
  }
}
