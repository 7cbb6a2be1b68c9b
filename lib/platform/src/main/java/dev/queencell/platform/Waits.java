package dev.queencell.platform;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the deadlines of many pending operations on one thread, four times a second. A timer for
 * each would wake a thread at nearly every request, only to be cancelled a millisecond later. So a
 * deadline may be noticed one interval late, and a finished wait stays registered until the next
 * check. Thread-safe.
 */
public final class Waits implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Waits.class);
  private static final long CHECK_INTERVAL_MS = 250;

  /**
   * A pending operation with a deadline, which is polled periodically until it reports that it has
   * ended.
   */
  @FunctionalInterface
  public interface Wait {
    /** Does what is due at this time, without blocking; true when the wait is over. */
    boolean check(long nanoTime);
  }

  private final Queue<Wait> fresh = new ConcurrentLinkedQueue<>();
  private final Housekeeping checker;

  /** Confined to the checking thread. */
  private final List<Wait> waiting = new ArrayList<>();

  /** Starts a daemon thread. */
  public Waits(String threadName) {
    checker = Housekeeping.onPlatformThread(threadName);
    checker.every("check deadlines", CHECK_INTERVAL_MS, CHECK_INTERVAL_MS, this::checkAll);
  }

  public void add(Wait wait) {
    fresh.add(wait);
  }

  private void checkAll() {
    for (var wait = fresh.poll(); wait != null; wait = fresh.poll()) {
      waiting.add(wait);
    }
    long now = System.nanoTime();
    waiting.removeIf(wait -> isOver(wait, now));
  }

  /** A check that throws is dropped, so that the other deadlines are still checked. */
  private static boolean isOver(Wait wait, long nanoTime) {
    try {
      return wait.check(nanoTime);
    } catch (RuntimeException | Error e) {
      LOG.error("the check of a deadline failed", e);
      return true;
    }
  }

  @Override
  public void close() {
    checker.close();
  }
}
