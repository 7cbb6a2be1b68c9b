package dev.queencell.loader.run;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A request that a run ends now. Thread-safe. */
public final class Interruption {
  private final CountDownLatch wished = new CountDownLatch(1);

  /** Asks the run to end; it still writes its record. */
  public void raise() {
    wished.countDown();
  }

  public boolean isRaised() {
    return wished.getCount() == 0;
  }

  /** Waits until that instant on the monotonic clock; true as soon as an end is asked for. */
  public boolean awaitUntil(long nanoTime) throws InterruptedException {
    return wished.await(nanoTime - System.nanoTime(), TimeUnit.NANOSECONDS);
  }
}
