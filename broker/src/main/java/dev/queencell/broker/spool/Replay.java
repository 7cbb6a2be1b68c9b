package dev.queencell.broker.spool;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores spooled records, oldest first, a batch at a time: the next batch begins when every record
 * of the one before is stored, known to be stored already, or set aside. One thread.
 *
 * <p>A temporary failure (no owner, no database, a commit in doubt) is retried without end. A
 * record that fails for a reason of its own is tried a few times and then kept under {@code
 * failed/}, so that one bad record never holds up the others.
 */
final class Replay implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(Replay.class);

  private static final int ATTEMPTS_MAX = 5;
  private static final int FAILURES_BEFORE_REST = 10;
  private static final long REST_MS = 5_000;

  private final Spool spool;
  private final Destination destination;
  private final long retryMs;
  private final CountDownLatch running = new CountDownLatch(1);
  private int failuresInRow;

  /** Where spooled messages go. */
  interface Destination {
    /** Whether the destination can take messages now; costs nothing to ask. */
    boolean open();

    /**
     * Stores items; one outcome per item.
     *
     * @throws EngineUnavailableException when the destination is unavailable
     */
    List<PushOutcome> push(UUID tenant, List<PushItem> items);
  }

  Replay(Spool spool, Destination destination, long retryMs) {
    this.spool = spool;
    this.destination = destination;
    this.retryMs = retryMs;
  }

  @Override
  public void run() {
    try {
      while (running.getCount() > 0) {
        try {
          step();
        } catch (IOException | RuntimeException e) {
          LOG.error("the spool can't be replayed now: {}", e.toString());
          rest(REST_MS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Ends the thread after the current push. */
  void close() {
    running.countDown();
  }

  /** Sleeps, but wakes when the replay is closed. */
  private void rest(long restMs) throws InterruptedException {
    var _ = running.await(restMs, TimeUnit.MILLISECONDS);
  }

  private void step() throws IOException, InterruptedException {
    if (spool.isEmpty()) {
      spool.pending.awaitRecords();
      return;
    }
    var batch = destination.open() ? Batch.oldest(spool) : null;
    if (batch == null) {
      rest(retryMs);
      return;
    }
    while (running.getCount() > 0 && !batch.settled()) {
      if (!destination.open() || !round(batch)) {
        rest(failuresInRow >= FAILURES_BEFORE_REST ? REST_MS : retryMs);
      }
    }
    if (batch.settled()) {
      batch.finish();
    }
  }

  /** Tries a batch's unsettled records once; true when all are settled. */
  private boolean round(Batch batch) throws IOException {
    for (var group : batch.unsettled().entrySet()) {
      push(group.getKey(), group.getValue());
    }
    for (var entry : batch.entries) {
      if (!entry.settled && (entry.record == null || entry.attempts >= ATTEMPTS_MAX)) {
        LOG.error("a spooled message can't be stored and is kept as failed/{}", entry.name);
        spool.directory.failed.keep(entry.name, entry.body);
        entry.settled = true;
      }
    }
    boolean settled = batch.settled();
    failuresInRow = settled ? 0 : failuresInRow + 1;
    return settled;
  }

  private void push(UUID tenant, List<Batch.Entry> entries) {
    try {
      var outcomes = destination.push(tenant, entries.stream().map(Batch.Entry::item).toList());
      for (int i = 0; i < entries.size(); i++) {
        settle(entries.get(i), outcomes.get(i));
      }
    } catch (EngineUnavailableException e) {
      LOG.debug("not stored now: {}", e.getMessage());
      if (e.hasMoved()) {
        LOG.warn("spooled messages belong to tenant {}, which has left this cell", tenant);
        entries.forEach(entry -> entry.attempts = ATTEMPTS_MAX);
      } else if (e.isForFailedLoad()) {
        entries.forEach(entry -> entry.attempts++);
      }
    } catch (RuntimeException e) {
      if (entries.size() == 1) {
        LOG.warn("a spooled message is refused: {}", e.toString());
        entries.getFirst().attempts++;
        return;
      }
      // One record caused the failure: each is retried alone, so that the others are stored.
      for (var entry : entries) {
        int attempts = entry.attempts;
        push(tenant, List.of(entry));
        if (!entry.settled && entry.attempts == attempts) {
          // The database is away for a moment: later records must not overtake this one.
          return;
        }
      }
    }
  }

  private static void settle(Batch.Entry entry, PushOutcome outcome) {
    switch (outcome.status()) {
      case QUEUED, DUPLICATE, BUFFERED -> entry.settled = true;
      case FAILED -> {
        boolean passes =
            outcome.failedFor(PushOutcome.Cause.NOT_COMMITTED)
                || outcome.failedFor(PushOutcome.Cause.IN_DOUBT);
        if (!passes) {
          entry.attempts++;
          LOG.warn("a spooled message is refused: {}", outcome.failure().text());
        }
      }
    }
  }
}
