package dev.queencell.client.internal.work;

import dev.queencell.client.internal.http.Refusals;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/** What the threads of one {@link Worker} share. Thread-safe. */
final class WorkerParts {
  static final long LONG_JOB_LEASES = 5;

  final WorkerSettings settings;
  final ConsumerRequests requests;
  final Rules rules;
  final int pollers;
  final CompletableFuture<Void> stop = new CompletableFuture<>();
  final TimedHandler handler;
  final JobScheduler scheduler;
  final AckSender ackSender;
  final ScheduledThreadPoolExecutor timers;

  /** Why the last pop has failed; null if it has not. */
  volatile RuntimeException pollFailure;

  private final AtomicBoolean hasWarnedOfSpan = new AtomicBoolean();

  WorkerParts(WorkerSettings settings) {
    this.settings = settings;
    requests = new ConsumerRequests(settings.requests());
    int threads = settings.threads();
    int leaseSeconds = settings.leaseSeconds();
    rules = new Rules(threads, settings.pop().batch(), leaseMs());
    pollers = settings.splitsPops() ? 1 : threads;
    var overdue = new OverdueCalls(settings.maxOverdue(), stop);
    handler = new TimedHandler(settings.handler(), settings.timeLimit(), overdue);
    var retries = new AckRetries(requests::ack, leaseSeconds, this::isStopped, this::report);
    ackSender = new AckSender(settings.pop().group(), rules, retries, pollers);
    // A renewal holds its thread for a request, so the buffer's timer needs one more.
    timers =
        new ScheduledThreadPoolExecutor(threads + 1, task -> new LoopThread(task, "queen-timer"));
    timers.setRemoveOnCancelPolicy(true);
    scheduler = new JobScheduler(rules, threads, timers, ackSender::hurry);
    Runnable logLongJobs = () -> handler.logLongCalls(LONG_JOB_LEASES * leaseSeconds);
    var ignored =
        timers.scheduleWithFixedDelay(logLongJobs, leaseSeconds, leaseSeconds, TimeUnit.SECONDS);
  }

  long leaseMs() {
    return settings.leaseSeconds() * 1000L;
  }

  boolean isStopped() {
    return stop.isDone();
  }

  /** Sends the finished jobs' acks at once, since the process may exit before the others end. */
  void stop() {
    rules.stop();
    stop.complete(null);
    scheduler.close();
    scheduler.runningLanes().forEach(Lane::flush);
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
