package dev.queencell.broker.host;

import dev.queencell.platform.Waits;
import java.time.Instant;

/** The clock of the operating system, with one thread that polls all waits. */
final class SystemClock implements Clock {
  static final Clock INSTANCE = new SystemClock();

  private final Waits waits = new Waits("answer-timeouts");

  private SystemClock() {}

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public Instant instant() {
    return Instant.now();
  }

  @Override
  public void poll(Waits.Wait wait) {
    waits.add(wait);
  }
}
