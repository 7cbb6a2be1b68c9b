package dev.queencell.broker.writer.dedup;

import dev.queencell.platform.Counts;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/**
 * Limits the keys of the windows that are being read whole, which {@link DedupBudget} does not
 * count yet. A read calls {@link #enter}, and {@link #leave} when done; the others wait in order.
 */
final class DedupReadQueue {
  private record Waiting(long keys, Runnable begin) {}

  private final LongSupplier keysMax;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private long keysUnderWay;

  DedupReadQueue(LongSupplier keysMax) {
    this.keysMax = keysMax;
  }

  /** Begins a read as soon as its keys fit, or no other read is under way. */
  void enter(long keys, Runnable begin) {
    waiting.add(new Waiting(keys, begin));
    advance();
  }

  void leave(long keys) {
    keysUnderWay = Counts.add(keysUnderWay, -keys, "keys being read");
    advance();
  }

  private void advance() {
    while (!waiting.isEmpty()
        && (keysUnderWay == 0 || keysUnderWay + waiting.getFirst().keys() <= keysMax.getAsLong())) {
      var next = waiting.remove();
      keysUnderWay += next.keys();
      next.begin().run();
    }
  }
}
