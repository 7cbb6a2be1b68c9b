package dev.queencell.broker.features.move;

import dev.queencell.broker.share.WorkPace;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

/**
 * Throttles the background copying and deleting of a tenant's move between installations (cells),
 * so that it does not slow other tenants. The per-tenant CPU throttle ({@link WorkPace}) charges
 * the move as a separate pseudo-tenant, so the moving tenant's own reads are not throttled for it.
 * Used by one thread.
 */
final class MovePace {
  private static final long STEP_NANOS = 10_000_000;

  /**
   * The extra charge for a stored byte. The disk writes it later, twice, and the commits of other
   * tenants then wait. With one CPU this limits a move to about 12 MB a second.
   */
  private static final long STORED_BYTE_NANOS = 25;

  private final WorkPace pace;
  private final UUID payer;
  private long sinceNanos = System.nanoTime();

  MovePace(WorkPace pace, long move) {
    this.pace = pace;
    this.payer = new UUID(1, move);
  }

  /** Charges the time since the last pause, and pauses if the cell's other tenants need that. */
  void throttle() {
    throttle(0);
  }

  /** Like {@link #throttle()}, and also charges the bytes that were stored. */
  void throttle(long storedBytes) {
    // The step counts as if it had begun that much earlier.
    sinceNanos -= storedBytes * STORED_BYTE_NANOS;
    long tookNanos = System.nanoTime() - sinceNanos;
    if (tookNanos >= STEP_NANOS) {
      pace.charge(payer, tookNanos);
      LockSupport.parkNanos(pace.waitNanos(payer));
      sinceNanos = System.nanoTime();
    }
  }
}
