package dev.queencell.client.internal.send;

import dev.queencell.client.QueenException;
import dev.queencell.client.internal.http.Refusals;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * One hedged request: when its response is overdue, the request is sent again while the first stays
 * open, since a client can't distinguish a slow server from a dead connection.
 *
 * <p>The first outcome counts. A repeat's temporary error is no outcome: the original may still
 * succeed. The original runs on the thread that has created this object, which must be one of the
 * library's, because a repeat's outcome interrupts it.
 */
final class Hedging<T> {
  private static final long PAUSE_MS = 1_000;

  private final Alarm alarm;
  private final Supplier<Supplier<T>> repeats;
  private final LongSupplier silenceMs;
  private final List<Thread> attempts = new ArrayList<>(List.of(Thread.currentThread()));

  /** Returns or throws what the first attempt to end has; null until then. */
  private Supplier<T> outcome;

  /**
   * @param alarm serves no other request meanwhile
   * @param repeats prepares a repeat, and is not called once there is an outcome
   */
  Hedging(Alarm alarm, Supplier<Supplier<T>> repeats, LongSupplier silenceMs) {
    this.alarm = alarm;
    this.repeats = repeats;
    this.silenceMs = silenceMs;
  }

  T firstOutcome(Supplier<T> original) {
    repeatAfter(silenceMs.getAsLong());
    attempt(original, false);
    var ignored = Thread.interrupted();
    synchronized (this) {
      return outcome.get();
    }
  }

  synchronized void repeatAfter(long delayMs) {
    if (outcome == null) {
      alarm.set(delayMs, this::startRepeat);
    }
  }

  private synchronized void startRepeat() {
    if (outcome == null) {
      var repeat = repeats.get();
      attempts.add(Thread.ofVirtual().name("queen-push").start(() -> attempt(repeat, true)));
      repeatAfter(silenceMs.getAsLong());
    }
  }

  private void attempt(Supplier<T> request, boolean isRepeat) {
    try {
      var result = request.get();
      decide(() -> result);
    } catch (RuntimeException | Error e) {
      if (isRepeat && e instanceof QueenException known && Refusals.isTemporary(known)) {
        repeatAfter(Refusals.retryAfterMs(known) + PAUSE_MS);
      } else {
        decide(() -> {
          throw e;
        });
      }
    }
  }

  private synchronized void decide(Supplier<T> candidate) {
    if (outcome == null) {
      outcome = candidate;
      alarm.clear();
      attempts.remove(Thread.currentThread());
      attempts.forEach(Thread::interrupt);
    }
  }
}
