package dev.queencell.proxy.limit;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** A clock that moves only when a test advances it. */
final class ManualClock implements LongSupplier {
  private final AtomicLong nowNs = new AtomicLong(1_000_000_000_000L);

  void pass(Duration time) {
    nowNs.addAndGet(time.toNanos());
  }

  @Override
  public long getAsLong() {
    return nowNs.get();
  }
}
