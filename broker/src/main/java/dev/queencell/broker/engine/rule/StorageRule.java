package dev.queencell.broker.engine.rule;

/**
 * Decides whether a tenant is <em>full</em>: once it reaches its storage quota, until it is down to
 * nine tenths of it, so that refusals don't flap.
 */
public final class StorageRule {
  private static final double RELEASE_SHARE = 0.9;

  private StorageRule() {}

  public static boolean isFull(long storedBytes, long quotaBytes, boolean wasFull) {
    return storedBytes >= quotaBytes || (wasFull && storedBytes > quotaBytes * RELEASE_SHARE);
  }
}
