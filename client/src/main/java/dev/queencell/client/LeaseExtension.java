package dev.queencell.client;

/**
 * The result of a lease renewal.
 *
 * @param renewed how many partitions or single messages, whichever their queue leases, were
 *     renewed; 0 means that the lease is gone
 * @param expiresAt the earliest new expiry, ISO-8601; empty when nothing was renewed
 */
public record LeaseExtension(int renewed, String expiresAt) {
  public boolean alive() {
    return renewed > 0;
  }
}
