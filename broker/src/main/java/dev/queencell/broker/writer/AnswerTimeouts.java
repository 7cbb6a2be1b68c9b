package dev.queencell.broker.writer;

import dev.queencell.http.Waits;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Ends answers that stay away for too long. Thread-safe. */
final class AnswerTimeouts {
  private final Waits waits = new Waits("answer-timeouts");

  /** Has an answer end with an exception when it does not come in time. */
  void limit(CompletableFuture<?> answer, long deadlineNanos, Supplier<? extends Exception> late) {
    if (answer.isDone()) {
      return;
    }
    waits.add(
        now -> {
          if (!answer.isDone() && now - deadlineNanos >= 0) {
            answer.completeExceptionally(late.get());
          }
          return answer.isDone();
        });
  }
}
