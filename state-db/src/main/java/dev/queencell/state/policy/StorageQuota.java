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

  private static long releaseBytes(long capBytes) {
    return capBytes / PARTS * RELEASE_PARTS + capBytes % PARTS * RELEASE_PARTS / PARTS;
  }
}
