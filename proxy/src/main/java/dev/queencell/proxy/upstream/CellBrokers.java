package dev.queencell.proxy.upstream;

import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The brokers of one cell, as the tenant state lists them. Any of them may be the owner.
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

  /** Writes the fields that {@link #read} reads. */
  public ObjectNode writeTo(ObjectNode cell) {
    var standbys = cell.put("base_url", all.getFirst().url("").toString()).putArray("standby_urls");
    all.stream().skip(1).forEach(standby -> standbys.add(standby.url("").toString()));
    return cell;
  }
}
