package dev.queencell.state.broker;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.state.broker.BrokerNamespace.Response;
import dev.queencell.state.control.AuditSubject;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Clusters.Cluster;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.TransactionRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Sends the requests of operators and background jobs to the broker of a cell (an installation of
 * this system), authenticated with the cell's secret, for the whole cell or for one tenant's
 * namespace of queues. An operator gets the broker's response, or for an unreachable broker 503
 * {@code unavailable}. Plan limits do not apply, because these requests bypass the proxy.
 * Thread-safe.
 */
public record CellBroker(TransactionRunner transactions) {
  /** The broker that currently serves a cell (not a standby), with its metrics. */
  public record Owner(String url, ObjectNode metrics) {}

  /** Read-only paths below {@code /api/v1}. */
  public static final List<String> VIEWS =
      List.of(
          "status",
          "status/buffers",
          "analytics/system-metrics",
          "analytics/worker-metrics",
          "analytics/postgres-stats",
          "system/targets");

  /** Paths below {@code /api/v1} that read and set a switch. */
  public static final List<String> SWITCHES =
      List.of(
          "system/maintenance",
          "system/maintenance/pop",
          "system/kv-timers",
          "system/ephemeral",
          "system/fetch");

  private static final Logger LOG = LoggerFactory.getLogger(CellBroker.class);
  private static final int QUEUES_BYTES_MAX = 16 * 1024 * 1024;
  private static final int RESPONSE_BYTES_MAX = 2 * 1024 * 1024;

  /**
   * A broker that starts accepts calls long before it responds. A look at it must end before the
   * proxy gives up on this service, which would then get the blame.
   */
  private static final Duration LOOK_TIMEOUT = Duration.ofSeconds(6);

  /** Sends a GET request that concerns the whole cell. */
  public Response get(String cell, String path) {
    var found = find(cell);
    return call(found, found.brokerUrls(), "GET", path, null);
  }

  /** The broker's list of all tenants' backlogs, as JSON. */
  public byte[] backlogs(String cell) {
    try {
      return read(cell, Clusters.DEFAULT_NAMESPACE, "/api/v1/system/backlogs");
    } catch (IOException e) {
      throw Refusal.unavailable(
          "the broker of cell %s did not report its backlogs".formatted(cell));
    }
  }

  /** The incidents of one namespace, as JSON. */
  public byte[] incidents(String cell, UUID tenant, int afterSeconds) throws IOException {
    return read(cell, tenant, "/api/v1/system/incidents?afterSeconds=" + afterSeconds);
  }

  private byte[] read(String cell, UUID tenant, String path) throws IOException {
    try (var broker = namespace(cell, tenant)) {
      var response = broker.call("GET", path, null, QUEUES_BYTES_MAX);
      if (response.status() != 200) {
        throw new IOException("the broker responded with " + response.status());
      }
      return response.body();
    }
  }

  /** Finds the owner among the brokers: a standby's {@code /metrics} has only its own zeros. */
  public Optional<Owner> owner(String cell) {
    var found = find(cell);
    for (var url : found.brokerUrls()) {
      try {
        var metrics =
            Json.readObjectOrEmpty(
                call(found, List.of(url), "GET", "/metrics?build=false", null).body());
        if (metrics.path("role").asString("").equals("owner")) {
          return Optional.of(new Owner(url, metrics));
        }
      } catch (HttpProblem e) {
        // This broker is unreachable; the next one may have taken over.
      }
    }
    return Optional.empty();
  }

  /** Sets a switch. The audit row comes first, so that no switch changes without one. */
  public Response set(String cell, String path, ObjectNode body) {
    var found = find(cell);
    var meta = Json.object().put("cell", found.slug()).put("body", body.toString());
    transactions.change(tx -> tx.audit(AuditSubject.inCell("POST " + path), "broker_called", meta));
    return call(found, found.brokerUrls(), "POST", path, Json.bytes(body));
  }

  /** The cluster's queues, as the broker lists them. */
  public Response queues(Cluster cluster) {
    return callIn(cluster, "GET", BrokerNamespace.QUEUES, null);
  }

  /** The targets of the cluster's queues, as the broker lists them. */
  public Response targets(Cluster cluster) {
    return callIn(cluster, "GET", "/api/v1/resources/targets", null);
  }

  /**
   * Configures a queue. A change that the broker accepts is audited under the queue's name. A
   * repeat is audited again, because only the broker can detect whether it changed anything.
   */
  public Response configure(Cluster cluster, String queue, byte[] body) {
    cluster.requireStaying();
    var response = callIn(cluster, "POST", "/api/v1/configure", body);
    if (response.status() / 100 == 2) {
      transactions.change(
          tx -> tx.audit(AuditSubject.in(cluster, queue), "queue_configured", Json.object()));
    }
    return response;
  }

  /** Opens a namespace at the brokers of a cell. */
  public BrokerNamespace namespace(String cell, UUID tenant) {
    var found = find(cell);
    return new BrokerNamespace(found.brokerUrls(), found.cellSecret(), tenant);
  }

  private Cells.Cell find(String cell) {
    return transactions.read(tx -> Cells.toCall(tx, cell));
  }

  private Response callIn(Cluster cluster, String method, String path, byte[] body) {
    try (var broker = namespace(cluster.cell(), cluster.brokerTenantUuid())) {
      var response = broker.call(method, path, body, QUEUES_BYTES_MAX);
      if (response.status() >= 500) {
        throw new IOException("it responded with " + response.status());
      }
      return response;
    } catch (IOException e) {
      LOG.warn("the broker of cluster {}: {}", cluster.slug(), e.toString());
      throw Refusal.unavailable(
          "the broker of cluster %s is unavailable".formatted(cluster.slug()));
    }
  }

  private static Response call(
      Cells.Cell cell, List<String> urls, String method, String path, byte[] body) {
    try (var broker = new BrokerNamespace(urls, cell.cellSecret(), Clusters.DEFAULT_NAMESPACE)) {
      var timeout = method.equals("GET") ? LOOK_TIMEOUT : BrokerNamespace.RESPONSE_TIMEOUT;
      var response = broker.call(method, path, body, RESPONSE_BYTES_MAX, timeout);
      // The console would take the broker's 401 for the end of its own session.
      if (response.status() == 401) {
        throw unavailable(cell, "refuses the cell's secret");
      }
      return response;
    } catch (IOException e) {
      throw unavailable(cell, "does not respond");
    }
  }

  private static HttpProblem unavailable(Cells.Cell cell, String why) {
    return Refusal.unavailable("the broker of cell %s %s".formatted(cell.slug(), why));
  }
}
