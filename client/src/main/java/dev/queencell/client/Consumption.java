package dev.queencell.client;

import dev.queencell.client.internal.http.Refusals;
import dev.queencell.client.internal.work.Worker;
import dev.queencell.client.internal.work.WorkerSettings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A running consume loop: it pops with a long poll, passes the messages to the handler on its
 * threads, and acks them. Meanwhile their lease is renewed every third of its length, so that a
 * slow handler keeps its messages and a dead process loses them.
 *
 * <p>A handler of single messages gets the messages of a pop in parallel. If its jobs are short,
 * the loop prefetches them, and gives back those that wait too long; see {@link
 * Settings#withBatch}. Acks go with the next pop, or alone if none leaves soon.
 *
 * <p>Handlers and renewals run on platform threads. Nothing preempts a virtual thread, so CPU-bound
 * handlers would starve the renewals, and each other.
 *
 * <p>Failed requests are reported to the {@code onFailure} callback and retried with exponential
 * backoff. Acks are retried for as long as the lease may last, so that a restarting broker does not
 * redeliver finished messages. No exception or error ends the loop; only a stop or a close does.
 *
 * <p>A handler or codec that throws, even an {@code Error}, fails its message; the error text has
 * up to five stack frames, and the root cause. A message that may have crashed its last worker runs
 * alone, after a wait of up to one lease time for running handlers, and a process runs one such
 * message at a time. When an ack or a renewal is refused, or the lease expires, the pop's unstarted
 * messages are given back. Without a time limit, a handler's call is logged after five lease times.
 *
 * <p>A handler that ignores its time limit is overdue. It holds its partition in this loop for a
 * while, though not in other processes, and too many such handlers cost the loop its threads; see
 * {@link Settings#withMaxOverdue}.
 */
public final class Consumption implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Consumption.class);
  private static final long WAIT_MS = 20_000;
  private static final int LEASE_SECONDS = 60;

  /**
   * The settings of a consume loop.
   *
   * @param request what to pop; without a wait of its own, the loop polls again at once after an
   *     empty response
   * @param threads the number of handlers that run at the same time
   * @param leaseSeconds the lease length that pops and renewals request
   * @param onFailure called for every failed request, and with a {@link JobFailedException} for
   *     every failed handler
   * @param timeLimit for each call of the handler; null for none
   * @param maxOverdue see {@link #withMaxOverdue}; null for the number of threads
   */
  public record Settings(
      PopRequest request,
      int threads,
      int leaseSeconds,
      Consumer<RuntimeException> onFailure,
      @Nullable Duration timeLimit,
      @Nullable Integer maxOverdue) {
    public Settings {
      if (timeLimit != null && !timeLimit.isPositive()) {
        throw new IllegalArgumentException(
            "the time limit is " + timeLimit + "; it must be positive");
      }
      Arguments.requireAtLeast("maxOverdue", maxOverdue == null ? 0 : maxOverdue, 0);
      Arguments.requireAtLeast("threads", threads, 1);
      Arguments.requireAtLeast("leaseSeconds", leaseSeconds, 1);
    }

    /** One thread, failures logged. */
    public static Settings of(PopRequest request, int leaseSeconds) {
      return new Settings(request, 1, leaseSeconds, e -> log(request.query.queue(), e), null, null);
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
    private static void log(String queue, RuntimeException e) {
      if (e instanceof JobFailedException failed) {
        LOG.atLevel(failed.isFinal() ? Level.ERROR : Level.WARN)
            .setCause(e.getCause())
            .log("{}", e.getMessage());
      } else if (!Refusals.isRateLimit(e)) { // The loop logs that once.
        LOG.warn(
            "consuming queue {} failed: {}",
            queue,
            e.getMessage(),
            e instanceof QueenException ? null : e.getCause());
      }
    }

    public Settings withOnFailure(Consumer<RuntimeException> listener) {
      return new Settings(request, threads, leaseSeconds, listener, timeLimit, maxOverdue);
    }

    public Settings withThreads(int count) {
      return new Settings(request, count, leaseSeconds, onFailure, timeLimit, maxOverdue);
    }

    /** How long the jobs of a dead process stay leased. A live one renews its leases. */
    public Settings withLeaseSeconds(int seconds) {
      return new Settings(request, threads, seconds, onFailure, timeLimit, maxOverdue);
    }

    /**
     * How many messages a pop takes for a handler of batches, 200 by default, or of a partition
     * that keeps order, 10 by default. For a handler of single messages, a pop takes at least one
     * for each idle thread, and fewer than this many are prefetched, so 1 turns prefetching off. On
     * a {@code span} queue a partition's acks are sent together, so a crash repeats up to this
     * many.
     */
    public Settings withBatch(int messages) {
      return new Settings(
          request.batch(messages), threads, leaseSeconds, onFailure, timeLimit, maxOverdue);
    }

    /**
     * A handler that runs longer is interrupted, and its job fails. If it ignores the interrupt, it
     * is overdue; in a queue that keeps order it then holds its partition for one more time limit.
     */
    public Settings withTimeLimit(@Nullable Duration limit) {
      return new Settings(request, threads, leaseSeconds, onFailure, limit, maxOverdue);
    }

    /**
     * How many overdue handlers may run beside the loop's threads; each further one counts as one
     * of those threads. With 0 an overdue handler keeps its thread and its partition until it ends.
     */
    public Settings withMaxOverdue(int handlers) {
      return new Settings(request, threads, leaseSeconds, onFailure, timeLimit, handlers);
    }
  }

  /**
   * Processes one batch of messages. After an exception it is called again with the same messages,
   * one by one, and the broker redelivers only those that fail alone, up to the retry limit. A
   * {@link PostponeException} postpones the whole batch instead.
   */
  @FunctionalInterface
  public interface Handler {
    void handle(List<PoppedMessage> batch) throws Exception;
  }

  private final Worker worker;
  private final int leaseSeconds;
  private final AtomicBoolean keptAlive = new AtomicBoolean();

  Consumption(WorkerSettings settings) {
    worker = new Worker(settings);
    leaseSeconds = settings.leaseSeconds();
  }

  /** True until the loop has been closed and its last handler has ended. */
  public boolean isRunning() {
    return worker.isRunning();
  }

  /**
   * Why the loop takes no messages, for a health check: its last pop has failed, or all handlers
   * hang beyond their time limit. Empty again once a pop succeeds, or a handler ends.
   */
  public Optional<RuntimeException> pollFailure() {
    return worker.pollFailure();
  }

  /** Waits until the loop has been closed and has ended. */
  public void await() throws InterruptedException {
    worker.await();
  }

  /** The same for at most this long; false when the loop still runs. */
  public boolean await(Duration timeout) throws InterruptedException {
    return worker.await(timeout);
  }

  /**
   * Keeps the program alive until the loop has ended. On Ctrl-C or SIGTERM the loop stops, and its
   * handlers get one lease's time to finish.
   */
  public Consumption keepAlive() {
    return keepAlive(Duration.ofSeconds(leaseSeconds));
  }

  /** The same with another time for the handlers, as in {@link #close(Duration)}. */
  public Consumption keepAlive(Duration stopTimeout) {
    if (!keptAlive.getAndSet(true)) {
      var hook = new Thread(() -> finishBeforeExit(stopTimeout), "queen-consumer-exit");
      Runtime.getRuntime().addShutdownHook(hook);
      Thread.ofPlatform().daemon(false).name("queen-keep-alive").start(() -> holdProgram(hook));
    }
    return this;
  }

  private void finishBeforeExit(Duration timeout) {
    try {
      if (!close(timeout)) {
        LOG.warn("the JVM is shutting down while a handler runs; its messages will be redelivered");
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
      LOG.debug("the JVM is already shutting down");
    }
  }

  /**
   * Begins to close, and returns at once. Polls end, finished messages are acked, running handlers
   * finish, and the messages that no handler has begun go back to the broker.
   */
  public void stop() {
    worker.stop();
  }

  /**
   * Stops, and waits until all handlers have finished and acked. An interrupt is passed on to the
   * handlers, as at the end of {@link #close(Duration)}. A handler or a listener that calls this
   * does not wait, since it might wait for itself.
   */
  @Override
  public void close() {
    worker.close();
  }

  /**
   * Stops, and gives the running handlers this long. Then it interrupts them and waits up to 5 s
   * more. The messages of a handler that throws, returns with its interrupt flag set, or still runs
   * are given back, which costs no retry.
   *
   * @return false when the loop still runs
   */
  public boolean close(Duration timeout) throws InterruptedException {
    return worker.close(timeout);
  }
}
