package dev.queencell.client.internal.work;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Starts and stops the threads of a {@code Consumption}, where the methods are documented.
 *
 * <p>A {@link Poller} pops, and {@link Lanes} splits each response into lanes. The {@link
 * JobScheduler} passes those to the handler threads, where a {@link Delivery} calls the handler.
 * Its verdicts wait in the {@link AckSender} for the next pop. The {@link Rules} make the
 * decisions.
 */
public final class Worker {
  /** How long interrupted handlers get to end, and their messages to go back. */
  private static final Duration CANCEL_TIME = Duration.ofSeconds(5);

  private final WorkerParts parts;
  private final List<Poller> pollers;
  private final AtomicInteger looping;
  private final CountDownLatch working;

  public Worker(WorkerSettings settings) {
    parts = new WorkerParts(settings);
    pollers = Stream.generate(() -> new Poller(parts)).limit(parts.pollers).toList();
    looping = new AtomicInteger(settings.threads() + pollers.size());
    working = new CountDownLatch(looping.get());
    for (int number = 0; number < settings.threads(); number++) {
      thread(this::handleLanes, "queen-consumer-" + number).start();
    }
    pollers.forEach(poller -> thread(poller::run, "queen-poller").start());
  }

  /** The thread that ends last sends the remaining acks. */
  private LoopThread thread(Runnable loop, String name) {
    Runnable counted =
        () -> {
          try {
            loop.run();
          } finally {
            if (looping.decrementAndGet() == 0) {
              parts.ackSender.finish();
              parts.timers.shutdown();
            }
            working.countDown();
          }
        };
    return new LoopThread(counted, name);
  }

  private void handleLanes() {
    var overdue = parts.handler.overdue;
    for (var turn = parts.scheduler.next(null); turn != null; turn = parts.scheduler.next(turn)) {
      try {
        turn.lane.work(turn::mayBegin);
      } catch (RuntimeException | Error e) {
        parts.report(e);
      }
      if (overdue.holdsCallingThread()) {
        var standstill = overdue.standstill(parts.settings.threads());
        standstill.ifPresent(e -> WorkerSettings.LOG.error("{}", e.getMessage()));
      }
      overdue.awaitPlace();
    }
  }

  public boolean isRunning() {
    return working.getCount() > 0;
  }

  public Optional<RuntimeException> pollFailure() {
    var standstill = parts.handler.overdue.standstill(parts.settings.threads());
    return standstill.or(() -> Optional.ofNullable(parts.pollFailure));
  }

  public void await() throws InterruptedException {
    working.await();
  }

  public boolean await(Duration timeout) throws InterruptedException {
    return working.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  public void stop() {
    parts.stop();
    pollers.forEach(Poller::hangUp);
  }

  public void close() {
    stop();
    boolean interrupted = false;
    while (isRunning() && !(Thread.currentThread() instanceof LoopThread)) {
      try {
        await();
      } catch (InterruptedException e) {
        interrupted = true;
        parts.handler.cancel();
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  public boolean close(Duration timeout) throws InterruptedException {
    stop();
    if (await(timeout)) {
      return true;
    }
    parts.handler.cancel();
    boolean hasEnded = await(CANCEL_TIME);
    parts.timers.shutdown();
    if (!hasEnded) {
      // Left to expire, their leases would count as a crash of the worker.
      parts.scheduler.runningLanes().forEach(Lane::giveBack);
      parts.ackSender.awaitIdle(CANCEL_TIME.toNanos());
    }
    return hasEnded;
  }
}
