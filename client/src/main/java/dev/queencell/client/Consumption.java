package dev.queencell.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running consume loop: each of its threads pops with a long poll, gives the messages to the
 * handler as a {@link Delivery} decides, and acks them. Meanwhile their lease is renewed every
 * third of its length, so that slow work keeps its messages and a dead process loses them.
 *
 * <p>Handlers and renewals run on platform threads. Nothing preempts a virtual thread, so handlers
 * that compute would starve the renewals, and each other.
 *
 * <p>Failed requests are reported to the listener and tried again after a wait that doubles from
 * {@link #FIRST_BACKOFF_MS} to {@link #BACKOFF_MAX_MS}; acks for as long as the lease may last, so
 * that a broker that restarts delivers nothing again that was done. No exception or error ends the
 * loop; only {@link #close()} does.
 */
public final class Consumption implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Consumption.class);
  private static final long FIRST_BACKOFF_MS = 100;
  private static final long BACKOFF_MAX_MS = 5_000;
  private static final long WAIT_MS = 20_000;
  private static final int LEASE_SECONDS = 60;

  /**
   * How to consume.
   *
   * @param request what to pop; without a wait of its own it polls at once after an empty answer
   * @param threads batches worked on at the same time
   * @param leaseSeconds what a renewal asks for; the pop asks for it too
   * @param onFailure told of every failed request and handler
   */
  public record Settings(
      PopRequest request, int threads, int leaseSeconds, Consumer<RuntimeException> onFailure) {
    public Settings {
      if (threads < 1 || leaseSeconds < 1) {
        throw new IllegalArgumentException(
            "threads and leaseSeconds take ≥ 1, got %d, %d".formatted(threads, leaseSeconds));
      }
    }

    /** One thread, failures logged. */
    public static Settings of(PopRequest request, int leaseSeconds) {
      return new Settings(request, 1, leaseSeconds, Settings::log);
    }

    /**
     * A group on a queue, with long polls and leases of a minute. A new group starts at the oldest
     * message.
     */
    public static Settings of(String queue, String group) {
      var pop = PopRequest.fromQueue(queue).group(group).subscriptionMode("all");
      return of(pop.waitUpTo(WAIT_MS), LEASE_SECONDS);
    }

    /** What a handler threw comes with its stack trace; a failed request needs none. */
    private static void log(RuntimeException e) {
      LOG.warn(
          "consuming failed: {}",
          e.getMessage(),
          e instanceof QueenException ? null : e.getCause());
    }

    public Settings withOnFailure(Consumer<RuntimeException> listener) {
      return new Settings(request, threads, leaseSeconds, listener);
    }

    public Settings withThreads(int count) {
      return new Settings(request, count, leaseSeconds, onFailure);
    }
  }

  /**
   * Works on one batch. After an exception it gets the same messages again, one by one, and the
   * broker delivers only those again that fail alone, up to the retry limit.
   */
  @FunctionalInterface
  public interface Handler {
    void handle(List<PoppedMessage> batch) throws Exception;
  }

  private final QueenClient client;
  private final Settings settings;
  private final PopRequest request;
  private final Handler handler;
  private final boolean oneByOne;
  private final List<Worker> workers;
  private final ScheduledThreadPoolExecutor renewals;
  private final CountDownLatch working;
  private final AtomicBoolean keptAlive = new AtomicBoolean();
  private volatile boolean closed;
  private volatile RuntimeException pollFailure;

  /** Starts the loop. */
  Consumption(QueenClient client, Settings settings, Handler handler, boolean oneByOne) {
    this.client = client;
    this.settings = settings;
    this.request = settings.request().leaseSeconds(settings.leaseSeconds());
    this.handler = handler;
    this.oneByOne = oneByOne;
    renewals =
        new ScheduledThreadPoolExecutor(
            settings.threads(), task -> new LoopThread(task, "queen-lease-renewal"));
    renewals.setRemoveOnCancelPolicy(true);
    working = new CountDownLatch(settings.threads());
    workers = IntStream.range(0, settings.threads()).mapToObj(Worker::new).toList();
    workers.forEach(worker -> worker.thread.start());
  }

  /** True until the loop has been closed and its last handler has ended. */
  public boolean isRunning() {
    return working.getCount() > 0;
  }

  /** Why the last pop failed; empty again once a pop is answered. */
  public Optional<RuntimeException> pollFailure() {
    return Optional.ofNullable(pollFailure);
  }

  /** Waits until the loop has been closed and has ended. */
  public void await() throws InterruptedException {
    working.await();
  }

  /** The same for at most this long; false when the loop still runs. */
  public boolean await(Duration timeout) throws InterruptedException {
    return working.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Keeps the program alive until the loop has ended. On Ctrl-C or SIGTERM the loop stops, and its
   * handlers get one lease's time to finish.
   */
  public Consumption keepAlive() {
    if (!keptAlive.getAndSet(true)) {
      var hook = new Thread(this::finishBeforeExit, "queen-consumer-exit");
      Runtime.getRuntime().addShutdownHook(hook);
      Thread.ofPlatform().daemon(false).name("queen-keep-alive").start(() -> holdProgram(hook));
    }
    return this;
  }

  private void finishBeforeExit() {
    stop();
    try {
      if (!await(Duration.ofSeconds(settings.leaseSeconds()))) {
        LOG.warn("the program ends while a handler works; its messages will come again");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void holdProgram(Thread hook) {
    try {
      await();
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (InterruptedException | IllegalStateException e) {
      LOG.debug("the program is ending already");
    }
  }

  /**
   * Begins to close, and returns at once. Polls are cut, running handlers finish, and the messages
   * that no handler has begun go back to the broker.
   */
  public void stop() {
    closed = true;
    workers.forEach(Worker::cutPoll);
  }

  /**
   * Stops, and waits until all handlers have finished and acked. An interrupt is passed on to the
   * handlers. A handler or a listener that calls this does not wait, since it might wait for
   * itself.
   */
  @Override
  public void close() {
    stop();
    boolean interrupted = false;
    while (isRunning() && !(Thread.currentThread() instanceof LoopThread)) {
      try {
        await();
      } catch (InterruptedException e) {
        interrupted = true;
        workers.forEach(worker -> worker.thread.interrupt());
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** A thread that runs handlers or listeners of any consume loop. */
  private static final class LoopThread extends Thread {
    LoopThread(Runnable task, String name) {
      super(task, name);
      setDaemon(true);
    }
  }

  /** One thread of the loop. Only a thread that is inside a poll or a backoff gets interrupted. */
  private final class Worker {
    private final Thread thread;
    private boolean interruptible;

    Worker(int number) {
      thread = new LoopThread(this::run, "queen-consumer-" + number);
    }

    private synchronized void cutPoll() {
      if (interruptible) {
        thread.interrupt();
      }
    }

    private synchronized boolean enterInterruptible() {
      interruptible = !closed;
      return interruptible;
    }

    private synchronized void leaveInterruptible() {
      interruptible = false;
      if (Thread.interrupted()) {
        LOG.debug("a parked poll was cut");
      }
    }

    private void run() {
      try {
        loop();
      } finally {
        working.countDown();
        if (!isRunning()) {
          renewals.shutdown();
        }
      }
    }

    private void loop() {
      long backoffMs = FIRST_BACKOFF_MS;
      while (!closed) {
        try {
          var batch = poll();
          backoffMs = FIRST_BACKOFF_MS;
          if (!batch.isEmpty()) {
            work(batch);
          }
        } catch (RuntimeException | Error e) {
          if (!closed) {
            report(e);
            backOff(backoffMs);
            backoffMs = Math.min(BACKOFF_MAX_MS, backoffMs * 2);
          }
        }
      }
    }

    private PopResult poll() {
      if (!enterInterruptible()) {
        return PopResult.EMPTY;
      }
      try {
        var popped = client.pop(request);
        pollFailure = null;
        return popped;
      } catch (RuntimeException e) {
        pollFailure = closed ? pollFailure : e;
        throw e;
      } finally {
        leaveInterruptible();
      }
    }

    private void backOff(long waitMs) {
      if (!enterInterruptible()) {
        return;
      }
      try {
        Thread.sleep(waitMs);
      } catch (InterruptedException e) {
        LOG.debug("closed while backing off");
      } finally {
        leaveInterruptible();
      }
    }

    private void work(PopResult batch) {
      var delivery = new Delivery(batch, request.groupName(), handler, Consumption.this::report);
      AckBatch acks;
      try (var lease = new Renewal(batch.leaseId())) {
        BooleanSupplier stopped = () -> closed || lease.lost;
        acks = oneByOne ? delivery.oneByOne(stopped) : delivery.together(stopped);
      }
      if (!batch.leaseId().isEmpty()) {
        var result = send(acks);
        if (!result.allSucceeded()) {
          report(new IllegalStateException("ack refused: " + result.refused().getFirst()));
        }
      }
    }

    /** Sending an ack again is harmless: its lease is either still there or has been settled. */
    private AckResult send(AckBatch acks) {
      long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(settings.leaseSeconds());
      for (long waitMs = FIRST_BACKOFF_MS; ; waitMs = Math.min(BACKOFF_MAX_MS, waitMs * 2)) {
        try {
          return client.ack(acks);
        } catch (QueenException e) {
          if (closed || !mayPass(e) || System.nanoTime() - deadline > 0) {
            throw e;
          }
          report(e);
          backOff(waitMs);
        }
      }
    }

    private static boolean mayPass(QueenException e) {
      return !(e instanceof QueenStatusException refusal)
          || refusal.status() >= 500
          || refusal.status() == 429;
    }
  }

  /** A listener that fails ends nothing. */
  private void report(Throwable failure) {
    try {
      settings
          .onFailure()
          .accept(failure instanceof RuntimeException e ? e : new IllegalStateException(failure));
    } catch (Throwable e) {
      LOG.warn("the listener failed on: {}", failure.getMessage(), e);
    }
  }

  /** Renews a lease until it is closed; a pop that acked itself has no lease. */
  private final class Renewal implements AutoCloseable {
    private final Future<?> schedule;
    private volatile boolean lost;

    Renewal(String leaseId) {
      long everyMs = settings.leaseSeconds() * 1000L / 3;
      schedule =
          leaseId.isEmpty()
              ? null
              : renewals.scheduleWithFixedDelay(
                  () -> renew(leaseId), everyMs, everyMs, TimeUnit.MILLISECONDS);
    }

    private void renew(String leaseId) {
      try {
        lost = lost || !client.extendLease(leaseId, settings.leaseSeconds()).alive();
      } catch (RuntimeException | Error e) {
        report(e);
      }
    }

    @Override
    public void close() {
      if (schedule != null) {
        schedule.cancel(false);
      }
    }
  }
}
