package dev.queencell.proxy.limit;

import dev.queencell.proxy.directory.ClusterLimits;

/**
 * How much a cluster keeps at its broker: what the broker said last, and what was pushed since. The
 * block begins when the broker says more than the cap and ends when it says at most nine tenths of
 * it, so that it doesn't flap; between two words of the broker the estimate stops the pushes.
 *
 * <p>Thread-safe.
 */
public final class StorageUse {
  /** The broker has reported no size yet. */
  public static final long UNKNOWN = -1;

  private static final long RELEASE_TENTHS = 9;
  private static final long TENTHS = 10;

  private static final long FAR_OVER_BYTES = 1L << 30;

  private long measuredBytes = UNKNOWN;
  private long inFlightBytes;
  private boolean blocked;

  /**
   * State that was written since the last measurement. Overwriting it leaves the total as it was.
   */
  private long stateBytes;

  /** Takes in the cluster's current total, which replaces the whole estimate. */
  synchronized void measuredLive(long bytes, long capBytes) {
    inFlightBytes = 0;
    measured(bytes, capBytes);
  }

  /** Takes in a total that may come from a cache, so pushes keep counting until it changes. */
  public synchronized void measured(long bytes, long capBytes) {
    stateBytes = 0;
    if (bytes != measuredBytes) {
      measuredBytes = bytes;
      inFlightBytes = 0;
    }
    updateBlock(capBytes);
  }

  /**
   * Reserves storage quota for a push; false when it is used up. Between two measurements, at most
   * one push crosses the cap.
   */
  public synchronized boolean take(long bytes, long capBytes) {
    if (isBlocked(capBytes)) {
      return false;
    }
    if (capBytes != ClusterLimits.UNLIMITED) {
      inFlightBytes += bytes;
    }
    return true;
  }

  /** Counts values or timers that are on their way, until the next measurement. */
  public synchronized void addState(long bytes, long capBytes) {
    if (capBytes != ClusterLimits.UNLIMITED) {
      stateBytes += bytes;
    }
  }

  /** Undoes {@link #addState} for a request that was refused. */
  synchronized void giveBackState(long bytes) {
    stateBytes = Math.max(0, stateBytes - bytes);
  }

  /** False until the first measurement. */
  public synchronized boolean isMeasured() {
    return measuredBytes != UNKNOWN;
  }

  /** True while the estimate includes unmeasured bytes. */
  synchronized boolean holdsEstimate() {
    return inFlightBytes + stateBytes > 0;
  }

  /** Releases the storage quota of messages that were not stored. */
  public synchronized void giveBack(long bytes) {
    inFlightBytes = Math.max(0, inFlightBytes - bytes);
  }

  /** True when pushes have to wait for space. */
  public synchronized boolean isBlocked(long capBytes) {
    if (capBytes == ClusterLimits.UNLIMITED) {
      return false;
    }
    updateBlock(capBytes);
    return blocked || Math.max(0, measuredBytes) + inFlightBytes + stateBytes >= capBytes;
  }

  /** True when even the cycles of streams must stop, whose state may grow under a block. */
  public synchronized boolean isFarOver(long capBytes) {
    return capBytes != ClusterLimits.UNLIMITED && measuredBytes - FAR_OVER_BYTES > capBytes;
  }

  private void updateBlock(long capBytes) {
    if (capBytes == ClusterLimits.UNLIMITED) {
      blocked = false;
    } else if (measuredBytes > capBytes) {
      blocked = true;
    } else if (measuredBytes
        <= capBytes / TENTHS * RELEASE_TENTHS + capBytes % TENTHS * RELEASE_TENTHS / TENTHS) {
      blocked = false;
    }
  }
}
