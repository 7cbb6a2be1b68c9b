package dev.queencell.client.spring;

import dev.queencell.client.SendException;
import dev.queencell.client.Sender;
import dev.queencell.client.spring.OutboxTable.Row;
import java.time.Duration;
import java.util.ArrayList;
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
 *   <li>A row that is at fault itself is set aside, and later ones pass it.
 *   <li>Any other failure holds back the row's queue, and no other.
 * </ul>
 */
final class Relay {
  private static final Logger LOG = LoggerFactory.getLogger(Relay.class);

  /** A commit wakes the relay. Polling finds retries, and the rows of dead instances. */
  private static final long POLL_MS = 1_000;

  private static final long LOCK_RETRY_MS = 100;

  /** Bounds how long a batch holds a connection of the application's pool. */
  private static final Duration ATTEMPT = Duration.ofSeconds(5);

  private static final Duration DRAIN = Duration.ofSeconds(10);

  private final OutboxTable table;
  private final String name;
  private final Sender sender;
  private final CompletableFuture<?> mayBegin;
  private final Semaphore commits = new Semaphore(0);

  /** A thread that is not this one ends after its round. */
  private volatile @Nullable Thread thread;

  private volatile boolean isDraining;

  /** Takes the name that marks the sender's rows. */
  Relay(OutboxTable table, String name, Sender sender, CompletableFuture<?> mayBegin) {
    this.table = table;
    this.name = name;
    this.sender = sender;
    this.mayBegin = mayBegin;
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
          boolean foundRows = mayBegin.isDone() && round();
          isFailing = false;
          if (foundRows) {
            continue;
          }
        } catch (RuntimeException e) {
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
}
