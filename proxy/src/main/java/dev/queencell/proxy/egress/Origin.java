package dev.queencell.proxy.egress;

import java.net.InetAddress;
import java.net.URI;
import java.util.Locale;
import java.util.Optional;

/**
 * The server that a URL names.
 *
 * @param host in lower case; an IPv6 address has its brackets
 */
record Origin(boolean isSecure, String host, int port) {
  static final int HTTPS_PORT = 443;
  private static final int HTTP_PORT = 80;

  /** The origin of a URL that has a host. */
  static Origin of(URI url) {
    boolean isSecure = "https".equalsIgnoreCase(url.getScheme());
    int usualPort = isSecure ? HTTPS_PORT : HTTP_PORT;
    return new Origin(
        isSecure,
        url.getHost().toLowerCase(Locale.ROOT),
        url.getPort() < 0 ? usualPort : url.getPort());
  }

  /** The address, if the host is one. */
  Optional<InetAddress> literal() {
    try {
      return Optional.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  String authority() {
    return host + ":" + port;
  }
}
