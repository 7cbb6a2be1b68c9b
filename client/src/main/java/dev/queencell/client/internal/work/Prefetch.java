package dev.queencell.client.internal.work;

import java.util.concurrent.TimeUnit;

/**
 * Decides how many jobs a worker may hold before it can start them.
 *
 * <p>The measure is time, since a fixed count would leave short jobs waiting behind long ones. The
 * window starts at none and doubles with each full pop, so that a worker which is new, or has just
 * misjudged its jobs, takes little from the others. Thread-safe.
 */
final class Prefetch {
  /** A job that has waited this long for a handler goes back to the cell. */
  static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /** The acks of this many jobs fit into the next pop. */
  static final int POP_JOBS_MAX = 250;

  private static final long WORK_AHEAD_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int JOBS_MAX = 500;
  private static final long BYTES_MAX = 4 << 20;

  /** One very long job would otherwise turn prefetching off for thousands of short ones. */
  private static final long SAMPLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  // Beyond either bound, all earlier jobs count half in the mean.
  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final int MEMORY_JOBS = 2_000;

  private final int handlers;
  private final int jobsMax;
  private int window;
  private long jobBytes = 1;
  private double busyNanos;
  private double ended;

  /**
   * @param batch the most jobs that the program lets a pop take
   */
  Prefetch(int handlers, int batch) {
    this.handlers = handlers;
    this.jobsMax = Math.min(JOBS_MAX, batch - 1);
  }

  synchronized int limit() {
    double inTime = handlers * WORK_AHEAD_NANOS * ended / Math.max(1, busyNanos);
    return (int) Math.min(inTime, (double) Math.min(window, BYTES_MAX / jobBytes));
  }

  synchronized void jobEnded(long nanos) {
    busyNanos += (double) Math.min(nanos, SAMPLE_NANOS_MAX);
    ended++;
    if (busyNanos > handlers * MEMORY_NANOS || ended > MEMORY_JOBS) {
      busyNanos /= 2;
      ended /= 2;
    }
  }

  /**
   * @param bytes the size of the response
   * @param isAllowed whether the response has allowed prefetching, which an empty one never does
   */
  synchronized void popped(int asked, int got, long bytes, boolean isAllowed) {
    if (!isAllowed) {
      reset();
      return;
    }
    window = got >= asked ? Math.min(jobsMax, Math.max(1, 2 * window)) : Math.min(window, got);
    jobBytes = Math.max(1, bytes / got);
  }

  synchronized void reset() {
    window = 0;
  }
}
