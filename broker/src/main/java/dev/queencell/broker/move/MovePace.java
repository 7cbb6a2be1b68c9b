package dev.queencell.broker.move;

import dev.queencell.broker.share.WorkPace;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

/**
 * Slows the long work of a move for which no tenant waits. The move counts as one more tenant of
 * the {@link WorkPace}, so the moving tenant's own reads don't pay for it. Used by one thread.
 */
final class MovePace {
  private static final long STEP_NANOS = 10_000_000;

  /**
   * What a stored byte costs beside its time. The disk writes it later, twice, and the commits of
   * other tenants then wait. With one CPU a move so stores about 12 MB a second.
   */
  private static final long STORED_BYTE_NANOS = 25;

  private final WorkPace pace;
  private final UUID payer;
  private long sinceNanos = System.nanoTime();

  MovePace(WorkPace pace, long move) {
    this.pace = pace;
    this.payer = new UUID(1, move);
  }

  /** Charges the time since the last rest, and rests if the cell's other tenants need that. */
  void rest() {
    rest(0);
  }

  /** The same after some bytes have been stored. */
  void rest(long storedBytes) {
    // The step counts as if it had begun so much earlier.
    sinceNanos -= storedBytes * STORED_BYTE_NANOS;
    long tookNanos = System.nanoTime() - sinceNanos;
    if (tookNanos >= STEP_NANOS) {
      pace.charge(payer, tookNanos);
      LockSupport.parkNanos(pace.waitNanos(payer));
      sinceNanos = System.nanoTime();
    }
  }
}
