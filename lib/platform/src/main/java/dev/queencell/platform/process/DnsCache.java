package dev.queencell.platform.process;

import java.security.Security;

/**
 * Shortens the time for which the JVM caches DNS lookups, 30 s by default, so that connections soon
 * follow a changed address.
 */
public final class DnsCache {
  private DnsCache() {}

  /**
   * Makes new connections follow a moved name within 5 s: 2 s here, and 2 s for a last attempt at
   * the former address. Call it before the first lookup.
   */
  public static void shorten() {
    Security.setProperty("networkaddress.cache.ttl", "2");
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
  }
}
