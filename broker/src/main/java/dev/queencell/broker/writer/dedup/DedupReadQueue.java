package dev.queencell.broker.writer.dedup;

import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/**
 * Bounds the keys of the windows that are being read whole, which {@link DedupBudget} does not
 * count yet. Reads begin in the order of their arrival.
 */
final class DedupReadQueue {
  private record Waiting(long keys, Runnable begin) {}

  private final LongSupplier keysMax;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private long keysUnderWay;

  DedupReadQueue(LongSupplier keysMax) {
    this.keysMax = keysMax;
  }

  /** Begins a read as soon as its keys have room, or no other read is under way. */
  void enter(long keys, Runnable begin) {
    waiting.add(new Waiting(keys, begin));
    advance();
  }

  /** Frees the room of a read that has ended. */
  void leave(long keys) {
    keysUnderWay -= keys;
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
