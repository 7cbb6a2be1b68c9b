package dev.queencell.proxy.upstream;

import java.net.URI;

/** The host and port of a broker. */
public record BrokerAddress(String host, int port) {
  private static final int HTTP_PORT = 80;

  /** The URL of a path at this broker. */
  public URI url(String pathAndQuery) {
    return URI.create("http://%s:%d%s".formatted(host, port, pathAndQuery));
  }

  /** The address in a URL that a broker has announced; null when the URL is invalid. */
  static BrokerAddress ofUrl(String url) {
    try {
      var parsed = URI.create(url);
      return parsed.getHost() == null
          ? null
          : new BrokerAddress(
              parsed.getHost(), parsed.getPort() < 0 ? HTTP_PORT : parsed.getPort());
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
