package dev.queencell.proxy.egress;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Classifies an IP address by its 4 or 16 bytes, so no spelling of a host matters. The ranges are
 * those of IANA's special-purpose address registries.
 */
final class Addresses {
  private static final int IPV4_BYTES = 4;

  private static final List<Range> LINK_LOCAL = ranges("169.254.0.0/16", "fe80::/10");

  private static final List<Range> GLOBAL_UNICAST = ranges("0.0.0.0/0", "2000::/3");

  private static final List<Range> SPECIAL =
      ranges(
          "0.0.0.0/8", // this network
          "10.0.0.0/8", // private
          "100.64.0.0/10", // carriers' NAT
          "127.0.0.0/8", // loopback
          "168.63.129.16/32", // not IANA's: Azure's platform services, inside each of its networks
          "169.254.0.0/16", // link-local, with the clouds' metadata services
          "172.16.0.0/12", // private
          "192.0.0.0/24", // protocol assignments
          "192.0.2.0/24", // documentation
          "192.31.196.0/24", // AS112
          "192.52.193.0/24", // multicast tunnels
          "192.88.99.0/24", // 6to4 relays
          "192.168.0.0/16", // private
          "192.175.48.0/24", // AS112
          "198.18.0.0/15", // benchmarks
          "198.51.100.0/24", // documentation
          "203.0.113.0/24", // documentation
          "224.0.0.0/3", // multicast, reserved and broadcast
          "2001::/23", // protocol assignments, with Teredo, which embeds IPv4
          "2001:db8::/32", // documentation
          "2002::/16", // 6to4, which embeds IPv4
          "2620:4f:8000::/48", // AS112
          "3fff::/20"); // documentation

  /** The addresses that begin with some bits of a network's address. */
  private record Range(InetAddress network, int bits) {
    boolean contains(byte[] address) {
      var prefix = network.getAddress();
      int whole = bits / Byte.SIZE;
      int rest = bits % Byte.SIZE;
      return address.length == prefix.length
          && Arrays.equals(address, 0, whole, prefix, 0, whole)
          && (rest == 0 || ((address[whole] ^ prefix[whole]) & 0xff) >> (Byte.SIZE - rest) == 0);
    }
  }

  private Addresses() {}

  static boolean isPublic(byte[] address) {
    return isIn(GLOBAL_UNICAST, address) && !isIn(SPECIAL, address) && !isIsatap(address);
  }

  static boolean isLinkLocal(byte[] address) {
    return isIn(LINK_LOCAL, address) || (isMapped(address) && isIn(LINK_LOCAL, ipv4Of(address)));
  }

  /** ISATAP embeds IPv4 under any prefix, behind 0:5efe or 200:5efe (RFC 5214). */
  private static boolean isIsatap(byte[] address) {
    return address.length > IPV4_BYTES
        && (address[8] & ~3) == 0
        && address[9] == 0
        && address[10] == 0x5e
        && address[11] == (byte) 0xfe;
  }

  /** An address in ::ffff:0:0/96 reaches the IPv4 address at its end. */
  private static boolean isMapped(byte[] address) {
    return address.length > IPV4_BYTES
        && Arrays.equals(address, 0, 10, new byte[10], 0, 10)
        && address[10] == -1
        && address[11] == -1;
  }

  private static byte[] ipv4Of(byte[] mapped) {
    return Arrays.copyOfRange(mapped, mapped.length - IPV4_BYTES, mapped.length);
  }

  private static boolean isIn(List<Range> ranges, byte[] address) {
    return ranges.stream().anyMatch(range -> range.contains(address));
  }

  private static List<Range> ranges(String... texts) {
    return Stream.of(texts)
        .map(text -> text.split("/", 2))
        .map(parts -> new Range(InetAddress.ofLiteral(parts[0]), Integer.parseInt(parts[1])))
        .toList();
  }
}
