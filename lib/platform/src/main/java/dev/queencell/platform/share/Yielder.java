package dev.queencell.platform.share;

/**
 * Lets other virtual threads run during a long loop over a tenant's bytes. A virtual thread keeps
 * its carrier until it blocks, and a service on one CPU has a single carrier. Used by one thread.
 */
public final class Yielder {
  /** A fraction of a millisecond's work, and many times the cost of a yield. */
  public static final int TURN_BYTES = 32 * 1024;

  private int bytesOfTurn;

  /** Counts bytes that were processed, and yields once they fill a turn. */
  public void passed(int bytes) {
    bytesOfTurn += bytes;
    if (bytesOfTurn >= TURN_BYTES) {
      bytesOfTurn = 0;
      Thread.yield();
    }
  }
}
