package dev.queencell.client.internal.work;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Wraps a consume loop's handler to track the duration of its calls and enforce an optional time
 * limit. With a limit each call has a thread of its own, so that the loop can fail the job of a
 * handler that ignores its interrupt. Thread-safe.
 */
final class TimedHandler implements Delivery.Handler {
  /** A handler that takes longer to heed its interrupt is overdue. */
  private static final Duration INTERRUPT_TIME = Duration.ofSeconds(1);

  final OverdueCalls overdue;

  private final Delivery.Handler handler;
  private final Duration limit;

  /** By the loop's thread. */
  private final Map<Thread, Call> running = new ConcurrentHashMap<>();

  private volatile boolean cancelled;

  private record Call(Job first, long sinceNanos, boolean isLogged) {}

  /**
   * @param limit null for none
   */
  TimedHandler(Delivery.Handler handler, Duration limit, OverdueCalls overdue) {
    this.handler = handler;
    this.limit = limit;
    this.overdue = overdue;
  }

  @Override
  public void handle(List<Job> batch) throws Exception {
    // Messages without a lease can't be given back, so they wait here.
    overdue.awaitPlace();
    running.put(Thread.currentThread(), new Call(batch.getFirst(), System.nanoTime(), false));
    try {
      if (cancelled) {
        throw new InterruptedException();
      } else if (limit == null) {
        handler.handle(batch);
      } else {
        handleInTime(batch);
      }
      // A handler that restores its interrupt flag and returns has not finished.
      if (cancelled && Thread.interrupted()) {
        throw new InterruptedException();
      }
    } catch (Exception e) {
      throw cancelled ? new Delivery.CancelledException() : e;
    } finally {
      running.remove(Thread.currentThread());
    }
  }

  private void handleInTime(List<Job> batch) throws Exception {
    var call =
        new FutureTask<Void>(() -> {
          handler.handle(batch);
          return null;
        });
    var end = new CompletableFuture<Void>();
    Runnable task =
        () -> {
          call.run();
          end.complete(null);
        };
    var thread = new LoopThread(task, "queen-job");
    thread.start();
    try {
      awaitInTime(call, batch.getFirst());
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception thrown ? thrown : e;
    } catch (TimeoutException e) {
      var late = at(thread, "the job exceeded its time limit of " + limit.toMillis() + " ms");
      call.cancel(true);
      if (!thread.join(INTERRUPT_TIME)) {
        overdue.add(batch, limit, end);
      }
      throw late;
    } finally {
      call.cancel(true);
    }
  }

  /** The time in {@link Job#complete} does not count: it may be a wait at the rate limit. */
  private void awaitInTime(FutureTask<Void> call, Job job)
      throws InterruptedException, ExecutionException, TimeoutException {
    try {
      call.get(TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      call.get(job.awaitCompleteNanos(), TimeUnit.NANOSECONDS);
    }
  }

  /** An exception whose stack trace shows where a handler hangs. */
  private static TimeoutException at(Thread thread, String text) {
    var late = new TimeoutException(text);
    late.setStackTrace(thread.getStackTrace());
    return late;
  }

  /** Warns once of each call without a time limit that has run for this long. */
  void logLongCalls(long seconds) {
    running.forEach((thread, call) -> {
      long ranSeconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - call.sinceNanos);
      boolean isDue = limit == null && !call.isLogged && ranSeconds >= seconds;
      if (isDue && running.replace(thread, call, new Call(call.first, call.sinceNanos, true))) {
        WorkerSettings.LOG.warn(
            "job {} of queue {} has run for {} s without a time limit",
            call.first.transactionId(),
            call.first.queue(),
            ranSeconds,
            at(thread, "the handler is still running"));
      }
    });
  }

  /**
   * Interrupts the running calls. One that throws from now on, or returns with its interrupt flag
   * set, gives its messages back.
   */
  void cancel() {
    cancelled = true;
    for (var thread : running.keySet()) {
      // Under the entry's lock, so that the interrupt can't hit the ack after the call.
      running.computeIfPresent(
          thread,
          (same, call) -> {
            thread.interrupt();
            return call;
          });
    }
  }
}
