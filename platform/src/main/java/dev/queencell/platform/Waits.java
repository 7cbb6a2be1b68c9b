package dev.queencell.platform;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Deadlines that one thread checks four times a second. A timer for each would wake a thread at
 * nearly every request, to be cancelled a millisecond later. So a deadline may be noticed late by
 * one interval, and a wait that has ended is remembered until the next check. Thread-safe.
 */
public final class Waits implements AutoCloseable {
  private static final long CHECK_INTERVAL_MS = 250;

  /** Something that waits. */
  @FunctionalInterface
  public interface Wait {
    /** Does what is due at this time, without blocking; true when the wait is over. */
    boolean check(long nanoTime);
  }

  private final Queue<Wait> fresh = new ConcurrentLinkedQueue<>();
  private final Thread checker;

  /** Confined to the checking thread. */
  private final List<Wait> waiting = new ArrayList<>();

  /** Starts a daemon thread. */
  public Waits(String threadName) {
    checker = Thread.ofPlatform().daemon().name(threadName).start(this::checkAll);
  }

  public void add(Wait wait) {
    fresh.add(wait);
  }

  private void checkAll() {
    while (Interrupts.sleep(CHECK_INTERVAL_MS)) {
      for (var wait = fresh.poll(); wait != null; wait = fresh.poll()) {
        waiting.add(wait);
      }
      long now = System.nanoTime();
      waiting.removeIf(wait -> wait.check(now));
    }
  }

  @Override
  public void close() {
    checker.interrupt();
  }
}
