package dev.queencell.client;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the threads of one {@link Consumption} share. Thread-safe. */
final class WorkerParts {
  static final long LONG_JOB_LEASES = 5;

  private static final Logger LOG = LoggerFactory.getLogger(Consumption.class);
  private static final long ACK_PAUSE_MS = 1_000;

  final QueenClient client;
  final Consumption.Settings settings;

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

  WorkerParts(
      QueenClient client, Consumption.Settings settings, Delivery.Handler calls, boolean oneByOne) {
    this.client = client;
    this.settings = settings;
    int threads = settings.threads();
    int leaseSeconds = settings.leaseSeconds();
    var request = settings.request().ofWorker(leaseSeconds);
    boolean splitsPops = oneByOne && !request.isAutoAck();
    pollers = splitsPops ? 1 : threads;

    var prefetch = new Prefetch(threads, request.withDefaultBatch(Integer.MAX_VALUE).batchSize());
    int batch = oneByOne ? JobScheduler.BATCH : JobScheduler.BATCH_OF_BATCH_HANDLER;
    var pop = splitsPops ? request : request.withDefaultBatch(batch);
    scheduler = new JobScheduler(pop, splitsPops, prefetch, this::giveBackLateAfter);
    int maxOverdue = Objects.requireNonNullElse(settings.maxOverdue(), threads);
    handler =
        new TimedHandler(
            calls, settings.timeLimit(), new OverdueCalls(maxOverdue, stop), prefetch::jobEnded);

    acks = new AckRetries(client::ack, leaseSeconds, this::isStopped, this::report);
    ackSender =
        new AckSender(
            request.groupName(),
            acks,
            request.carriesAcks() ? pollers : 0,
            task -> new LoopThread(task, "queen-acks"),
            () -> client.requests.pace().shortfallMs() == 0 ? 0 : withinLease(ACK_PAUSE_MS));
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
    return settings.request().groupName();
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
      LOG.warn(
          "an earlier pop has given this worker's group of queue {} the delivery mode span, so one"
              + " job can hold up all others; to change that, declare the queue with delivery"
              + " \"jobs\", using an admin key",
          settings.request().queue());
    }
  }

  /** A listener's exception does not end the loop. */
  void report(Throwable failure) {
    if (Refusals.isRateLimit(failure)) {
      client.requests.warnings().refusedAtLimit(failure.getMessage());
    }
    try {
      settings
          .onFailure()
          .accept(failure instanceof RuntimeException e ? e : new IllegalStateException(failure));
    } catch (Throwable e) {
      LOG.warn("the listener failed on: {}", failure.getMessage(), e);
    }
  }
}
