package dev.queencell.broker.writer;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;

/**
 * Ends answers that stay away for too long. One thread looks at all of them now and then: a timer
 * for each would wake a thread at nearly every request, to be cancelled a millisecond later. So an
 * answer may come late by one look, and one that came is remembered until the next. Thread-safe.
 */
final class AnswerTimeouts {
  private static final long LOOK_INTERVAL_MS = 250;

  private final Queue<Wait> fresh = new ConcurrentLinkedQueue<>();

  /** Seen by the looking thread alone. */
  private final List<Wait> waiting = new ArrayList<>();

  private record Wait(
      CompletableFuture<?> answer, long deadlineNanos, Supplier<? extends Exception> late) {}

  /** Starts a thread that never ends and holds nobody up. */
  AnswerTimeouts() {
    Thread.ofPlatform().daemon().name("answer-timeouts").start(this::look);
  }

  /** Has an answer end with an exception when it does not come in time. */
  void limit(CompletableFuture<?> answer, long deadlineNanos, Supplier<? extends Exception> late) {
    if (!answer.isDone()) {
      fresh.add(new Wait(answer, deadlineNanos, late));
    }
  }

  private void look() {
    while (true) {
      try {
        Thread.sleep(LOOK_INTERVAL_MS);
      } catch (InterruptedException e) {
        return;
      }
      for (var wait = fresh.poll(); wait != null; wait = fresh.poll()) {
        waiting.add(wait);
      }
      long now = System.nanoTime();
      waiting.removeIf(wait -> isOver(wait, now));
    }
  }

  private static boolean isOver(Wait wait, long nanoTime) {
    if (wait.answer.isDone()) {
      return true;
    }
    boolean late = nanoTime - wait.deadlineNanos >= 0;
    if (late) {
      wait.answer.completeExceptionally(wait.late.get());
    }
    return late;
  }
}
