package dev.queencell.platform.share;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.HexFormat;

/**
 * Derives a rate-limit key from a client's IP address, for limits that apply before the client is
 * authenticated.
 */
public final class ClientNetwork {
  private static final int IPV6_PREFIX_BYTES = 8;

  private ClientNetwork() {}

  /** An IPv4 address, or the /64 of an IPv6 address, since one machine may own a whole /64. */
  public static String of(InetAddress client) {
    return client instanceof Inet6Address
        ? HexFormat.of().formatHex(client.getAddress(), 0, IPV6_PREFIX_BYTES)
        : client.getHostAddress();
  }
}
