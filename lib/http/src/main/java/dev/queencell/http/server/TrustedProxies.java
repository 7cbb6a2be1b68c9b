package dev.queencell.http.server;

import dev.queencell.http.Headers;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;

/**
 * The reverse proxies that are trusted to report a client's address and scheme. Immutable.
 *
 * <p>Each proxy appends its peer's address to {@code X-Forwarded-For}. The header is read from the
 * right, up to the first address that is not a trusted proxy; entries to the left of that may be
 * forged, and are never used.
 */
public final class TrustedProxies {
  /** A CIDR range: the IP addresses that share a prefix of the given number of bits. */
  private record Network(byte[] address, int bits) {
    boolean contains(byte[] other) {
      if (other.length != address.length) {
        return false;
      }
      int at = Arrays.mismatch(address, other);
      if (at < 0) {
        return true;
      }
      int differing = Byte.toUnsignedInt((byte) (address[at] ^ other[at]));
      int sameBits = Integer.numberOfLeadingZeros(differing) - (Integer.SIZE - Byte.SIZE);
      return at * Byte.SIZE + sameBits >= bits;
    }
  }

  private final List<Network> networks;

  private TrustedProxies(List<Network> networks) {
    this.networks = networks;
  }

  /**
   * Parses a list.
   *
   * @param list comma-separated addresses and networks such as {@code 10.0.0.0/8}; empty trusts no
   *     proxy
   * @throws IllegalArgumentException naming the entry that is neither
   */
  public static TrustedProxies parse(String list) {
    return new TrustedProxies(
        Arrays.stream(list.split(",", -1))
            .map(String::strip)
            .filter(entry -> !entry.isEmpty())
            .map(TrustedProxies::network)
            .toList());
  }

  private static Network network(String entry) {
    var parts = entry.split("/", 2);
    var address = literal(parts[0]);
    if (address != null) {
      int most = address.getAddress().length * Byte.SIZE;
      if (parts.length == 1) {
        return new Network(address.getAddress(), most);
      }
      if (parts[1].matches("\\d{1,3}") && Integer.parseInt(parts[1]) <= most) {
        return new Network(address.getAddress(), Integer.parseInt(parts[1]));
      }
    }
    throw new IllegalArgumentException(
        "'%s' is not an IP address or a CIDR range".formatted(entry));
  }

  /** The client's address, from the connection's peer and the headers of the request. */
  public InetAddress client(InetAddress peer, Headers headers) {
    return networks.isEmpty()
        ? peer
        : client(peer, headers.all("X-Forwarded-For"), headers.get("X-Real-IP"));
  }

  /**
   * The client's address.
   *
   * @param peer the address at the other end of the connection
   * @param forwardedFor all values of {@code X-Forwarded-For}, in their order
   * @param realIp the value of {@code X-Real-IP}, or null; used only without {@code
   *     X-Forwarded-For}
   */
  InetAddress client(InetAddress peer, List<String> forwardedFor, String realIp) {
    if (forwardedFor.isEmpty() && realIp == null) {
      return peer;
    }
    var entries =
        String.join(",", forwardedFor.isEmpty() ? List.of(realIp) : forwardedFor).split(",", -1);
    var client = peer;
    for (int i = entries.length - 1; i >= 0 && contains(client); i--) {
      var before = literal(withoutPort(entries[i].strip()));
      if (before == null) {
        return client;
      }
      client = before;
    }
    return client;
  }

  private boolean contains(InetAddress address) {
    return networks.stream().anyMatch(network -> network.contains(address.getAddress()));
  }

  /** The address of a request's client, as a text. */
  public String clientOf(ConnectionExchange http) {
    var peer = http.peer();
    return peer == null ? "unknown" : client(peer, http.headers()).getHostAddress();
  }

  /** The scheme that a request's client has used. */
  public String schemeOf(ConnectionExchange http) {
    var forwarded = networks.isEmpty() ? null : http.header("X-Forwarded-Proto");
    boolean isForwarded = forwarded != null && http.peer() != null && contains(http.peer());
    boolean isSecure =
        isForwarded ? forwarded.regionMatches(true, 0, "https", 0, 5) : http.isSecure();
    return isSecure ? "https" : "http";
  }

  /** Some proxies write {@code 192.0.2.1:5060} and {@code [2001:db8::1]:5060}. */
  private static String withoutPort(String entry) {
    if (entry.startsWith("[")) {
      return entry.substring(1, Math.max(1, entry.indexOf(']')));
    }
    int colon = entry.indexOf(':');
    return colon > 0 && colon == entry.lastIndexOf(':') ? entry.substring(0, colon) : entry;
  }

  /** Never does a DNS lookup. */
  private static InetAddress literal(String text) {
    try {
      return InetAddress.ofLiteral(text);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
