package dev.queencell.proxy.inventory;

import dev.queencell.http.Json;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.limit.Inventory;
import dev.queencell.proxy.limit.StorageUse;
import dev.queencell.proxy.upstream.HttpCalls;
import dev.queencell.proxy.upstream.Owners;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Asks the cluster's broker, in the cluster's name. Thread-safe.
 *
 * @param tenantHeader whether brokers are told the tenant
 */
public record BrokerInventory(HttpCalls calls, Owners owners, boolean tenantHeader)
    implements Inventory {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerInventory.class);

  /** The snapshot that the broker keeps: no count is worth a scan. */
  private static final String QUEUES = "/api/v1/resources/queues?stats=cached";

  private static final String ONE = "/api/v1/resources/queues/";
  private static final int ANSWER_BYTES_MAX = 64 * 1024 * 1024;
  private static final long TIMEOUT_MS = 5_000;

  @Override
  public Optional<Queues> queues(ClusterView cluster) {
    return get(cluster, QUEUES).flatMap(BrokerInventory::queues);
  }

  @Override
  public Optional<Set<String>> partitions(ClusterView cluster, String queue) {
    var name = URLEncoder.encode(queue, StandardCharsets.UTF_8).replace("+", "%20");
    return get(cluster, ONE + name).flatMap(BrokerInventory::partitions);
  }

  @Override
  public Set<String> timerQueues(ClusterView cluster) {
    return get(cluster, "/api/v1/timers").stream()
        .flatMap(document -> document.path("queues").valueStream())
        .map(row -> row.path("queue").asString(""))
        .collect(Collectors.toSet());
  }

  private static Optional<Queues> queues(JsonNode document) {
    var list = document.path("queues");
    if (!list.isArray()) {
      return Optional.empty();
    }
    var partitions = new HashMap<String, Long>();
    // Key-value state, timers and the state of streams.
    long retained = document.path("stateBytes").asLong(0);
    retained += document.path("deadLetterBytes").asLong(0) + document.path("traceBytes").asLong(0);
    boolean known = true;
    for (var queue : list) {
      partitions.put(queue.path("name").asString(""), queue.path("partitions").asLong(0));
      var bytes = queue.path("retainedBytes");
      known &= bytes.isNumber();
      retained += bytes.asLong(0);
    }
    return Optional.of(new Queues(partitions, known ? retained : StorageUse.UNKNOWN));
  }

  private static Optional<Set<String>> partitions(JsonNode document) {
    if (document.isMissingNode()) {
      return Optional.of(Set.of());
    }
    var list = document.path("partitions");
    if (!list.isArray()) {
      return Optional.empty();
    }
    var names = new HashSet<String>();
    list.forEach(partition -> names.add(partition.path("name").asString("")));
    return Optional.of(names);
  }

  /** The document; a missing node where there is none. */
  private Optional<JsonNode> get(ClusterView cluster, String pathAndQuery) {
    var broker = owners.of(cluster.brokers());
    var request = new HttpGet(broker.url(pathAndQuery));
    cluster.identify(tenantHeader, request::addHeader);
    try {
      var answer = calls.send(request, TIMEOUT_MS, ANSWER_BYTES_MAX);
      return switch (answer.status()) {
        case 200 -> Optional.of(Json.mapper().readTree(answer.body()));
        case 404 -> Optional.of(Json.object().path("none"));
        default -> Optional.empty();
      };
    } catch (IOException | JacksonException e) {
      LOG.debug("no inventory of {}: {}", cluster.slug(), e.toString());
      return Optional.empty();
    }
  }
}
