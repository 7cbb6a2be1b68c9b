package dev.queencell.state.policy;

/**
 * Whether a cluster is shown and announced as blocked. Like the broker's refusals, that lasts from
 * above the cap until the bytes are down to 90% of it. Pure.
 */
public final class StorageQuota {
  private static final long RELEASE_PARTS = 9;
  private static final long PARTS = 10;

  private StorageQuota() {}

  /**
   * The block after a measurement.
   *
   * @param over the block before it
   * @param capBytes null for no cap
   */
  public static boolean over(boolean over, Long capBytes, long measuredBytes) {
    if (capBytes == null) {
      return false;
    }
    return over ? measuredBytes > releaseBytes(capBytes) : measuredBytes > capBytes;
  }

  /**
   * The cap after an upgrade has changed how bytes are counted. It rises until the cluster uses the
   * same part of it as before, or half of it, whichever takes less.
   *
   * @param formerBytes the last measurement by the former rules
   */
  public static long capAfterRecount(long capBytes, long formerBytes, long measuredBytes) {
    if (capBytes == 0 || measuredBytes <= formerBytes) {
      return capBytes;
    }
    double usedPart = Math.max(0.5, (double) formerBytes / capBytes);
    return Math.max(capBytes, (long) Math.ceil(measuredBytes / usedPart));
  }

  private static long releaseBytes(long capBytes) {
    return capBytes / PARTS * RELEASE_PARTS + capBytes % PARTS * RELEASE_PARTS / PARTS;
  }
}
