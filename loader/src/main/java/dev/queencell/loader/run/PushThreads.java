package dev.queencell.loader.run;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs the scheduled pushes concurrently, without starving the consumers. The JVM's carrier thread
 * runs new virtual threads for as long as there are any, so a loader that is behind its schedule
 * would read no response and receive no message. Such a loader starts its pushes in waves, and the
 * carrier runs the other threads between two waves. Thread-safe.
 */
final class PushThreads implements Executor {
  /** A push of this many messages takes long enough to be worth a switch of platform threads. */
  private static final int LARGE_BATCH = 50;

  private static final int PLATFORM_THREADS = 128;

  /** What may wait for a carrier at once. */
  private static final int WAVE_MESSAGES_MAX = 1_600;

  private static final int WAVE_PUSHES_MAX = 64;

  private final int wave;

  /** Null for small pushes. */
  private final ThreadPoolExecutor platform;

  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();

  /** Virtual threads that have been started, and have not run yet. */
  private final AtomicInteger starting = new AtomicInteger();

  private boolean inWaves;

  /** Makes the threads for pushes of this many messages. */
  PushThreads(int batch) {
    platform = batch >= LARGE_BATCH ? platformThreads() : null;
    wave = Math.clamp(WAVE_MESSAGES_MAX / batch, 1, WAVE_PUSHES_MAX);
  }

  /**
   * Threads that the kernel schedules beside the consumers. A new virtual thread waits until its
   * carrier has run every consumer that has a response, and after a large commit that takes tens of
   * ms. Pushes beyond the pool's size take virtual threads all the same.
   */
  private ThreadPoolExecutor platformThreads() {
    var pool =
        new ThreadPoolExecutor(
            PLATFORM_THREADS, PLATFORM_THREADS, 1, TimeUnit.MINUTES, new SynchronousQueue<>());
    pool.setThreadFactory(Thread.ofPlatform().name("push").daemon().factory());
    pool.setRejectedExecutionHandler((push, _) -> executeVirtual(push));
    // Starting a platform thread would hold the pacer up.
    pool.prestartAllCoreThreads();
    return pool;
  }

  @Override
  public void execute(Runnable push) {
    if (platform == null || isInWaves()) {
      executeVirtual(push);
    } else {
      platform.execute(push);
    }
  }

  private synchronized boolean isInWaves() {
    return inWaves;
  }

  private synchronized void executeVirtual(Runnable push) {
    if (!inWaves && starting.get() >= wave) {
      inWaves = true;
      endWave();
    }
    if (inWaves) {
      waiting.add(push);
    } else {
      start(push);
    }
  }

  private void start(Runnable push) {
    starting.incrementAndGet();
    Thread.startVirtualThread(() -> {
      starting.decrementAndGet();
      // The next push finds this one's connection before the pool closes it as a surplus.
      for (var next = push; next != null; next = takeWaiting()) {
        next.run();
      }
    });
  }

  private synchronized Runnable takeWaiting() {
    return waiting.poll();
  }

  /** A platform thread starts the next wave, so the carrier finds no new thread for a moment. */
  private void endWave() {
    Thread.startVirtualThread(() -> ForkJoinPool.commonPool().execute(this::startWave));
  }

  private synchronized void startWave() {
    for (int i = 0; i < wave && !waiting.isEmpty(); i++) {
      start(waiting.remove());
    }
    inWaves = !waiting.isEmpty();
    if (inWaves) {
      endWave();
    }
  }

  /** Lets the platform threads end; pushes that were handed over still run. */
  void shutdown() {
    if (platform != null) {
      platform.shutdown();
    }
  }
}
