package dev.queencell.broker.engine;

import dev.queencell.broker.host.Clock;
import dev.queencell.platform.Waits;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/** A clock that moves only when a test moves it. Thread-safe. */
public final class VirtualClock implements Clock {
  private final List<Waits.Wait> waits = new ArrayList<>();
  private volatile long nanos;
  private int boots;

  /** Wall time less monotonic time; it may wrap around, as monotonic time may. */
  private volatile long wallOffsetNanos;

  public VirtualClock(long nanoTime, long wallMicros) {
    nanos = nanoTime;
    wallOffsetNanos = wallMicros * 1_000 - nanoTime;
  }

  @Override
  public long nanoTime() {
    return nanos;
  }

  @Override
  public synchronized String bootId() {
    return "boot " + boots;
  }

  /** The next term can't continue the monotonic clock of the last one. */
  public synchronized void reboot() {
    boots++;
  }

  @Override
  public Instant instant() {
    return Instant.EPOCH.plus(nanos + wallOffsetNanos, ChronoUnit.NANOS);
  }

  @Override
  public synchronized void poll(Waits.Wait wait) {
    waits.add(wait);
  }

  /** Lets time pass, and polls the waits. */
  public void advance(long byNanos) {
    List<Waits.Wait> polled;
    synchronized (this) {
      nanos += byNanos;
      polled = List.copyOf(waits);
      waits.clear();
    }
    polled.stream().filter(wait -> !wait.check(nanos)).forEach(this::poll);
  }

  /** Sets the wall time forward or back; monotonic time stays. */
  public synchronized void jumpWall(long byNanos) {
    wallOffsetNanos += byNanos;
  }
}
