package dev.queencell.loader.run;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A signal that ends a run early: at once, or after draining its messages. Thread-safe. */
public final class Interruption {
  private final CountDownLatch wished = new CountDownLatch(1);
  private volatile boolean loadEnded;

  /** Ends the run early; it still writes its record. */
  public void raise() {
    wished.countDown();
  }

  /** Ends the load as if its duration were over: the run drains, and its verdict is complete. */
  public void endLoad() {
    loadEnded = true;
  }

  boolean isLoadEnded() {
    return loadEnded;
  }

  public boolean isRaised() {
    return wished.getCount() == 0;
  }

  /** Waits until that instant on the monotonic clock; true as soon as an end is requested. */
  public boolean awaitUntil(long nanoTime) throws InterruptedException {
    return wished.await(nanoTime - System.nanoTime(), TimeUnit.NANOSECONDS);
  }
}
