package dev.queencell.proxy.upstream;

import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * The addresses of the brokers of one cell (an installation of this system), as the tenant-state
 * service lists them. Any of them may be the active one (the owner); the others are standbys.
 *
 * @param all at least one
 */
public record CellBrokers(List<BrokerAddress> all) {

  /** Reads {@code base_url} and {@code standby_urls} of a cell. */
  public static CellBrokers read(JsonNode cell) {
    return new CellBrokers(
        Stream.concat(Stream.of(cell.path("base_url")), cell.path("standby_urls").valueStream())
            .map(url -> BrokerAddress.ofUrl(url.stringValue()))
            .toList());
  }
}
