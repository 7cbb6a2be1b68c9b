package dev.queencell.client.spring;

import dev.queencell.client.QueenClient;
import dev.queencell.client.QueenStatusException;
import dev.queencell.client.QueenTransportException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Declares the application's {@link QueenQueue} and {@link QueenSchedule} beans at the broker
 * during startup. A refused declaration fails the startup. After a temporary error the startup
 * continues, and a background thread retries until all are declared; listeners and the template
 * wait for that. Thread-safe.
 */
final class Declarations implements SmartInitializingSingleton, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Declarations.class);
  private static final long FIRST_WAIT_MS = 250;
  private static final long WAIT_MS_MAX = 5_000;

  private final QueenClient client;
  private final PayloadCodecs codecs;
  private final ObjectProvider<QueenQueue> queues;
  private final ObjectProvider<QueenSchedule> schedules;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private volatile Thread retrier;

  /** Why the last attempt failed; null before the first attempt and after the last. */
  private volatile RuntimeException failure;

  Declarations(
      QueenClient client,
      PayloadCodecs codecs,
      ObjectProvider<QueenQueue> queues,
      ObjectProvider<QueenSchedule> schedules) {
    this.client = client;
    this.codecs = codecs;
    this.queues = queues;
    this.schedules = schedules;
  }

  @Override
  public void afterSingletonsInstantiated() {
    var steps = steps();
    if (attempt(steps)) {
      return;
    }
    if (!isTemporary(failure)) {
      throw failure;
    }
    LOG.warn("listeners and sends wait until the cell is available: {}", failure.getMessage());
    retrier = Thread.ofPlatform().daemon().name("queen-declarations").start(() -> retry(steps));
  }

  /** The queues come first: a queue's options decide whether its schedules are stored encrypted. */
  private Queue<Runnable> steps() {
    var steps = new ArrayDeque<Runnable>();
    queues.forEach(queue -> steps.add(() -> client.configure(queue.name(), queue.options())));
    // Two beans of one key would replace each other, and move the next run, at every start.
    var names = new HashSet<List<String>>();
    for (var schedule : schedules) {
      if (!names.add(List.of(schedule.queue(), schedule.key()))) {
        throw new IllegalStateException(nameOf(schedule) + " is declared twice");
      }
      steps.add(() -> set(schedule));
    }
    return steps;
  }

  private void set(QueenSchedule schedule) {
    try {
      client.timers().setSchedule(schedule.operation(codecs));
    } catch (IOException | QueenStatusException | QueenTransportException e) {
      throw new IllegalStateException(nameOf(schedule) + " was not set: " + e.getMessage(), e);
    }
  }

  private static String nameOf(QueenSchedule schedule) {
    return "the schedule '%s' of the queue '%s'".formatted(schedule.key(), schedule.queue());
  }

  /** Runs and removes steps until one fails; true when none is left. */
  private boolean attempt(Queue<Runnable> steps) {
    try {
      for (; !steps.isEmpty(); steps.remove()) {
        steps.element().run();
      }
    } catch (RuntimeException e) {
      failure = e;
      return false;
    }
    failure = null;
    done.complete(null);
    return true;
  }

  /** Retries a refusal too, since startup is over, and an admin may remove its cause. */
  private void retry(Queue<Runnable> steps) {
    boolean isRefusalLogged = false;
    try {
      for (long waitMs = FIRST_WAIT_MS; ; waitMs = Math.min(WAIT_MS_MAX, 2 * waitMs)) {
        Thread.sleep(waitMs);
        if (attempt(steps)) {
          LOG.info("the queues and schedules are declared");
          return;
        }
        if (!isRefusalLogged && !isTemporary(failure)) {
          isRefusalLogged = true;
          LOG.error("a declaration was refused, so no listener starts: {}", failure.getMessage());
        }
      }
    } catch (InterruptedException e) {
      LOG.debug("the application was closed before all was declared");
    }
  }

  private static boolean isTemporary(Throwable failure) {
    return switch (failure) {
      case QueenStatusException e -> e.status() == 408 || e.status() == 429 || e.status() >= 500;
      case QueenTransportException e -> true;
      default -> failure.getCause() != null && isTemporary(failure.getCause());
    };
  }

  /** Completes once all is declared. */
  CompletableFuture<Void> done() {
    return done;
  }

  /** Present while the background thread retries. */
  Optional<RuntimeException> failure() {
    return Optional.ofNullable(failure);
  }

  /**
   * Waits for the retries, because a push would create its queue with the default options.
   *
   * @return the rest of the time; zero if that has passed, or after an interrupt, which stays set
   * @throws RuntimeException the refusal of a declaration
   */
  Duration await(Duration timeout) {
    var last = failure;
    if (last == null) {
      return timeout;
    }
    if (!isTemporary(last)) {
      throw last;
    }
    long sinceNanos = System.nanoTime();
    try {
      done.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
      return timeout.minusNanos(System.nanoTime() - sinceNanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Duration.ZERO;
    } catch (TimeoutException | ExecutionException e) {
      return Duration.ZERO;
    }
  }

  @Override
  public void close() {
    if (retrier != null) {
      retrier.interrupt();
    }
  }
}
