package dev.queencell.proxy.inventory;

import static java.util.stream.Collectors.toSet;

import dev.queencell.api.plan.Holdings;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.api.plan.ScheduledRuns;
import dev.queencell.api.route.Feature;
import dev.queencell.platform.Json;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterStatus;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.limit.Inventory;
import dev.queencell.proxy.upstream.HttpCalls;
import dev.queencell.proxy.upstream.Owners;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.client5.http.classic.methods.HttpPost;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;

/**
 * Reads clusters' inventories (their queues, partition counts and stored bytes) from the brokers
 * over HTTP. A cluster is a tenant's set of queues. A broker that lacks the batch call is called
 * once for each cluster.
 *
 * <p>Thread-safe.
 */
public final class BrokerInventory implements Inventory {
  /**
   * A broker's report of the tenants whose queues or stored bytes have changed since a cursor.
   *
   * @param next the cursor for the next request
   * @param reset whether any tenant may have changed
   */
  record Changes(String next, boolean reset, Set<String> tenants) {}

  /**
   * A broker's report on all queues of one cluster: their partition counts and stored bytes.
   *
   * @param partitionsByQueue the partitions of each queue that count against the plan: all but the
   *     empty ones
   * @param retainedBytes the stored bytes of all queues; null when not reported
   * @param isFull whether the broker refuses pushes for the storage quota; null when not reported
   * @param holdings a breakdown of the stored bytes; null when not reported
   * @param scheduledRuns null for a cluster that never had a schedule
   */
  record Queues(
      Map<String, Long> partitionsByQueue,
      Long retainedBytes,
      Boolean isFull,
      Holdings holdings,
      ScheduledRuns scheduledRuns) {}

  /** Clusters of one call: few enough that it does not use up a period of the cell's CPU cap. */
  static final int BATCH_MAX = 100;

  private static final Logger LOG = LoggerFactory.getLogger(BrokerInventory.class);

  /** The snapshot that the broker keeps: no count is worth a scan. */
  private static final String QUEUES = "/api/v1/resources/queues?stats=cached";

  private static final String ONE = "/api/v1/resources/queues/";

  /** A queue may have millions of partitions. */
  private static final String ONLY_OPTIONS = "?partitionLimit=1";

  private static final String MANY = "/internal/api/inventory";
  private static final int RESPONSE_BYTES_MAX = 64 * 1024 * 1024;
  private static final long TIMEOUT_MS = 5_000;

  private final HttpCalls calls;
  private final Owners owners;
  private final boolean tenantHeader;

  /**
   * @param tenantHeader whether the tenant's id is sent to brokers
   */
  public BrokerInventory(HttpCalls calls, Owners owners, boolean tenantHeader) {
    this.calls = calls;
    this.owners = owners;
    this.tenantHeader = tenantHeader;
  }

  /** The inventory of one cluster, requested as that tenant; empty without a usable response. */
  Optional<Queues> ofOne(ClusterView cluster) {
    return get(cluster, QUEUES).flatMap(BrokerInventory::queues);
  }

  /**
   * The tenants whose inventories have changed; empty when the broker does not report that.
   *
   * @param cursor from the last response, or null
   */
  Optional<Changes> changes(Cell cell, String cursor) throws IOException {
    var query = cursor == null ? "" : "?since=" + URLEncoder.encode(cursor, StandardCharsets.UTF_8);
    var response =
        callCell(cell, new HttpGet(owners.of(cell.brokers()).url(MANY + "/changes" + query)));
    var tenants = response.path("tenants").valueStream().map(JsonNode::asString).collect(toSet());
    return response
        .path("next")
        .stringValueOpt()
        .map(next -> new Changes(next, response.path("reset").asBoolean(true), tenants));
  }

  /** Whether a cluster's schedules must skip their runs for a reason that the broker can't see. */
  static boolean isBlocked(ClusterView cluster) {
    return cluster.status() != ClusterStatus.ACTIVE
        || cluster.isMonthUsedUp()
        || !cluster.features().contains(Feature.TIMERS);
  }

  /**
   * The inventories of some clusters, without those that the broker does not report. The call also
   * sends the broker which of the clusters are blocked, and their storage quotas.
   */
  Map<ClusterView, Queues> ofAll(Cell cell, List<ClusterView> clusters) throws IOException {
    var found = new HashMap<ClusterView, Queues>();
    // The broker responds in the requested order, and may end early.
    for (int done = 0; done < clusters.size(); ) {
      var body = Json.object();
      var rest = clusters.subList(done, clusters.size());
      rest.stream().map(ClusterView::brokerTenantUuid).forEach(body.putArray("tenants")::add);
      rest.stream().map(ClusterView::planCode).forEach(body.putArray("plans")::add);
      rest.stream()
          .filter(BrokerInventory::isBlocked)
          .map(ClusterView::brokerTenantUuid)
          .forEach(body.putArray("blocked")::add);
      body.set("storageQuotas", storageQuotas(rest));
      var request = new HttpPost(owners.of(cell.brokers()).url(MANY));
      request.setEntity(new ByteArrayEntity(Json.bytes(body), ContentType.APPLICATION_JSON));
      var listed = callCell(cell, request).path("tenants");
      if (listed.isEmpty()) {
        break;
      }
      for (var document : listed) {
        var cluster = clusters.get(done++);
        queues(document).ifPresent(queues -> found.put(cluster, queues));
      }
    }
    return found;
  }

  private static ArrayNode storageQuotas(List<ClusterView> clusters) {
    var quotas = Json.mapper().createArrayNode();
    for (var cluster : clusters) {
      long bytes = cluster.limits().get(PlanLimit.MAX_RETAINED_BYTES);
      if (bytes != ClusterLimits.UNLIMITED) {
        quotas.addObject().put("tenant", cluster.brokerTenantUuid()).put("bytes", bytes);
      }
    }
    return quotas;
  }

  /** Calls a broker without a tenant; an empty object if the broker does not offer the call. */
  private JsonNode callCell(Cell cell, HttpUriRequestBase request) throws IOException {
    if (!tenantHeader) {
      return Json.object();
    }
    if (cell.authorization() != null) {
      request.addHeader("Authorization", cell.authorization());
    }
    var response = calls.send(request, TIMEOUT_MS, RESPONSE_BYTES_MAX);
    if (response.status() >= 500) {
      throw new IOException("the broker returned " + response.status());
    }
    return response.status() == 200 ? Json.readObjectOrEmpty(response.body()) : Json.object();
  }

  @Override
  public Optional<JsonNode> options(ClusterView cluster, String queue) {
    return get(cluster, ONE + inPath(queue) + ONLY_OPTIONS)
        .map(document -> document.path("options"));
  }

  private static String inPath(String queue) {
    return URLEncoder.encode(queue, StandardCharsets.UTF_8).replace("+", "%20");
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
    // The call for many tenants has all of these in one number.
    retained += document.path("otherBytes").asLong(0);

    boolean known = true;
    for (var queue : list) {
      var name = queue.path("name").asString("");
      long empty = queue.path("emptyPartitions").asLong(0);
      partitions.put(name, queue.path("partitions").asLong(0) - empty);

      var bytes = queue.path("retainedBytes");
      known &= bytes.isNumber();
      retained += bytes.asLong(0);
    }
    var holdings = Holdings.of(document.path("holdings"));
    var runs = ScheduledRuns.of(document.path("scheduledRuns"));
    var isFull = document.path("full").booleanValueOpt().orElse(null);
    return Optional.of(new Queues(partitions, known ? retained : null, isFull, holdings, runs));
  }

  /** The document; a missing node where there is none. */
  private Optional<JsonNode> get(ClusterView cluster, String pathAndQuery) {
    var broker = owners.of(cluster.brokers());
    var request = new HttpGet(broker.url(pathAndQuery));
    cluster.identify(tenantHeader, null, request::addHeader);
    try {
      var response = calls.send(request, TIMEOUT_MS, RESPONSE_BYTES_MAX);
      return switch (response.status()) {
        case 200 -> Optional.of(Json.mapper().readTree(response.body()));
        case 404 -> Optional.of(Json.object().path("none"));
        default -> Optional.empty();
      };
    } catch (IOException | JacksonException e) {
      LOG.debug("can't read the inventory of {}: {}", cluster.slug(), e.toString());
      return Optional.empty();
    }
  }
}
