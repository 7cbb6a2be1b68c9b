package dev.queencell.client.spring;

import dev.queencell.client.QueenStatusException;
import dev.queencell.client.SendException;
import dev.queencell.client.Sender;
import dev.queencell.client.spring.OutboxTable.Row;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves one sender's rows from the outbox to the cell, on a thread of its own. The queues take
 * turns, each with its oldest rows, and the relays of several instances take turns under an
 * advisory lock. Thread-safe.
 *
 * <ul>
 *   <li>A confirmed row is deleted. After a crash it is sent again, with the same id.
 *   <li>A row whose delay is refused, and which names no partition, is postponed until it is due.
 *   <li>A row that is at fault itself is set aside, and later ones pass it.
 *   <li>Any other failure holds back the row's queue, and no other.
 * </ul>
 */
final class Relay {
  private static final Logger LOG = LoggerFactory.getLogger(Relay.class);

  /** A commit wakes the relay. Polling finds retries, and the rows of dead instances. */
  private static final long POLL_MS = 1_000;

  /** A survey scans rows, so the next one waits this many times as long as it took. */
  private static final int SURVEY_PAUSE_FACTOR = 10;

  private static final Duration SURVEY_PAUSE_MIN = Duration.ofMillis(POLL_MS);
  private static final Duration SURVEY_PAUSE_MAX = Duration.ofSeconds(10);

  private static final long LOCK_RETRY_MS = 100;

  /** Bounds how long a batch holds a connection of the application's pool. */
  private static final Duration ATTEMPT = Duration.ofSeconds(5);

  private static final Duration DRAIN = Duration.ofSeconds(10);

  private final OutboxTable table;
  private final String name;
  private final Sender sender;
  private final CompletableFuture<?> mayBegin;
  private final @Nullable BacklogWatch watch;
  private final Semaphore commits = new Semaphore(0);

  /** A thread that is not this one ends after its round. */
  private volatile @Nullable Thread thread;

  private volatile boolean isDraining;

  private volatile long nextSurveyNanos = System.nanoTime();

  /**
   * Takes the name that marks the sender's rows.
   *
   * @param watch of the whole table, which one relay of an application feeds
   */
  Relay(
      OutboxTable table,
      String name,
      Sender sender,
      CompletableFuture<?> mayBegin,
      @Nullable BacklogWatch watch) {
    this.table = table;
    this.name = name;
    this.sender = sender;
    this.mayBegin = mayBegin;
    this.watch = watch;
  }

  void wake() {
    commits.release();
  }

  synchronized void start() {
    if (thread == null) {
      isDraining = false;
      var next = Thread.ofVirtual().name("queen-relay").unstarted(this::run);
      thread = next;
      next.start();
    }
  }

  /** Sends what is due first, since a program that ends may not run again soon. */
  synchronized void stop() {
    var last = thread;
    isDraining = true;
    wake();
    try {
      if (last != null && !last.join(DRAIN)) {
        LOG.warn("jobs stay in queen_outbox until another instance, or the next start, sends them");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      thread = null;
    }
  }

  private void run() {
    boolean isFailing = false;
    try {
      while (Thread.currentThread().equals(thread)) {
        boolean isLast = isDraining;
        commits.drainPermits();
        try {
          surveyIfDue();
          boolean foundRows = mayBegin.isDone() && round();
          isFailing = false;
          if (foundRows) {
            continue;
          }
        } catch (RuntimeException | Error e) {
          if (!isFailing) {
            LOG.warn("the relay can't work on queen_outbox, and keeps trying", e);
          }
          isFailing = true;
        }
        if (isLast) {
          return;
        }
        var _ = commits.tryAcquire(POLL_MS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      LOG.debug("the relay was interrupted");
    }
  }

  /** Counts the backlog, and resumes the postponed rows that are due. */
  private void surveyIfDue() {
    long sinceNanos = System.nanoTime();
    if (sinceNanos - nextSurveyNanos < 0) {
      return;
    }
    try {
      if (watch != null) {
        watch.read(table);
      }
    } finally {
      // A table that is too large to count must still be drained.
      long nowNanos = System.nanoTime();
      long pauseNanos = (nowNanos - sinceNanos) * SURVEY_PAUSE_FACTOR;
      nextSurveyNanos =
          nowNanos + Math.clamp(pauseNanos, SURVEY_PAUSE_MIN.toNanos(), SURVEY_PAUSE_MAX.toNanos());
      table.resumeDue(name);
    }
  }

  /** Gives each due queue one batch; false if none is due. */
  private boolean round() throws InterruptedException {
    var queues = table.dueQueues(name);
    for (var queue : queues) {
      if (!table.tryExclusively(name, () -> sendBatch(queue))) {
        Thread.sleep(LOCK_RETRY_MS);
        break;
      }
    }
    return !queues.isEmpty();
  }

  private void sendBatch(String queue) {
    var rows = table.nextBatch(name, queue);
    if (rows.isEmpty()) {
      return;
    }
    var results = sender.offer(rows.stream().map(Row::message).toList(), ATTEMPT);
    var confirmed = new ArrayList<Row>();
    boolean isFirstToWait = true;
    for (int i = 0; i < results.size(); i++) {
      var row = rows.get(i);
      if (results.get(i).state() == Future.State.SUCCESS) {
        confirmed.add(row);
        continue;
      }
      var failure = (SendException) results.get(i).exceptionNow();
      if (isRefusedDelay(row, failure)) {
        table.postpone(name, row);
        continue;
      }
      if (failure.reason() == SendException.Reason.INVALID) {
        LOG.error("row {} of queen_outbox is set aside: {}", row.id(), failure.getMessage());
        table.setAside(row, failure.getMessage());
        continue;
      }
      // The first row that stays has halted only behind one that is set aside, and may go on.
      if (isFirstToWait && failure.reason() != SendException.Reason.PARTITION_HALTED) {
        LOG.warn("the jobs for {} wait in queen_outbox: {}", queue, failure.getMessage());
        table.hold(row, failure.getMessage());
      }
      isFirstToWait = false;
    }
    table.delete(confirmed);
  }

  /** A row that has another fault than its size as well is set aside once it is due. */
  private static boolean isRefusedDelay(Row row, SendException failure) {
    var partition = row.message().partition();
    return failure.reason() == SendException.Reason.INVALID
        && row.message().delay().isPositive()
        && (partition == null || List.of("", "Default").contains(partition))
        && !(failure.getCause() instanceof QueenStatusException e && e.status() == 413);
  }
}
