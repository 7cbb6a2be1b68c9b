package dev.queencell.proxy.limit;

import dev.queencell.platform.share.Pace;
import java.util.function.LongSupplier;

/** A rate limit that this process keeps alone, in a {@link Pace}. Thread-safe. */
final class LocalLimit implements Limit {
  private final LongSupplier clock;

  /** Null while the rate or the burst is 0: nothing passes. */
  private volatile Pace pace;

  private volatile Rate rate;

  LocalLimit(Rate rate, LongSupplier clock) {
    this.clock = clock;
    change(rate);
  }

  @Override
  public int take(long tokens) {
    var current = pace;
    long now = clock.getAsLong();
    if (tokens == 0 || (current != null && current.tryTake(tokens, now))) {
      return GRANTED;
    }
    return current == null ? RETRY_SECONDS_MAX : Limit.retrySeconds(current.waitNanos(tokens, now));
  }

  @Override
  public void takeRegardless(long tokens) {
    var current = pace;
    if (tokens > 0 && current != null) {
      current.take(tokens, clock.getAsLong());
    }
  }

  /** The tokens that are there; negative while delivered messages are owed. */
  @Override
  public long remaining() {
    var current = pace;
    return current == null ? 0 : (long) Math.floor(current.available(clock.getAsLong()));
  }

  @Override
  public boolean isAtRest() {
    var current = pace;
    return current == null || current.waitNanos(rate.burst(), clock.getAsLong()) == 0;
  }

  @Override
  public Rate rate() {
    return rate;
  }

  @Override
  public void change(Rate wanted) {
    rate = wanted;
    if (wanted.perSecond() <= 0 || wanted.burst() <= 0) {
      pace = null;
    } else if (pace == null) {
      pace = new Pace((double) wanted.perSecond(), (double) wanted.burst(), clock.getAsLong());
    } else {
      pace.change((double) wanted.perSecond(), (double) wanted.burst(), clock.getAsLong());
    }
  }
}
