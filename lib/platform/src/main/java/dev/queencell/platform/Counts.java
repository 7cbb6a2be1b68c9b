package dev.queencell.platform;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes a counter that must never go below zero, such as the number of reads in flight. A counter
 * that does has had something released twice. That fails a test. In production it is logged as an
 * error and the service goes on, since to stop would hurt all tenants for one counter.
 */
public final class Counts {
  private static final Logger LOG = LoggerFactory.getLogger(Counts.class);

  private Counts() {}

  /**
   * Returns the sum, also if it is negative.
   *
   * @param more negative for a release
   * @param what the things that are counted, for the log
   */
  public static long add(long count, long more, String what) {
    long sum = count + more;
    if (sum < 0 && more < 0) {
      var fault = new AssertionError("the count of %s has fallen to %d".formatted(what, sum));
      LOG.error("a counter is below zero", fault);
      assert false : fault.getMessage();
    }
    return sum;
  }

  /** As {@link #add(long, long, String)}. */
  public static int add(int count, int more, String what) {
    return (int) add((long) count, more, what);
  }
}
