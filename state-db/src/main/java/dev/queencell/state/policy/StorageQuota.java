package dev.queencell.state.policy;

/**
 * Decides whether a cluster (a tenant's set of queues) is reported as over its storage quota, in
 * the console and in mails. Like the broker's refusals, that state begins above the quota and ends
 * when the stored bytes are down to 90% of it. Pure functions.
 */
public final class StorageQuota {
  private static final long RELEASE_PARTS = 9;
  private static final long PARTS = 10;

  private StorageQuota() {}

  /**
   * Whether the cluster is over its quota after a measurement.
   *
   * @param over whether it was before
   * @param capBytes null for no quota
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
