package dev.queencell.platform.process;

import java.security.Security;

/** How long this JVM remembers the address of a name. The JVM's own default is 30 s. */
public final class DnsCache {
  private DnsCache() {}

  /**
   * Makes new connections follow a moved name within 5 s: 2 s here, and 2 s for a last try at the
   * former address. Call it before the first look-up.
   */
  public static void shorten() {
    Security.setProperty("networkaddress.cache.ttl", "2");
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
  }
}
