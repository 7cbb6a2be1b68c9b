package dev.queencell.state.broker;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Ledger;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.node.ObjectNode;

/** The routes of a broker that concern its whole cell, under the cell's secret. Thread-safe. */
public final class CellBroker {
  /** The broker that serves a cell, with its counters. */
  public record Owner(String url, ObjectNode metrics) {}

  /** Paths below {@code /api/v1} that only tell. */
  public static final List<String> VIEWS =
      List.of(
          "status",
          "status/buffers",
          "analytics/system-metrics",
          "analytics/worker-metrics",
          "analytics/postgres-stats");

  /** Paths below {@code /api/v1} that tell a switch and set it. */
  public static final List<String> SWITCHES =
      List.of(
          "system/maintenance",
          "system/maintenance/pop",
          "system/kv-timers",
          "system/ephemeral",
          "system/fetch");

  private static final int ANSWER_BYTES_MAX = 2 * 1024 * 1024;

  private final Ledger ledger;
  private final Cells cells;

  public CellBroker(Ledger ledger) {
    this.ledger = ledger;
    cells = new Cells(ledger);
  }

  /**
   * Asks the broker.
   *
   * @throws HttpProblem 503 {@code unavailable} when the broker gives no answer
   */
  public BrokerNamespace.Answer get(String cell, String path) {
    var found = cells.find(cell);
    return call(found, found.brokerUrls(), "GET", path, null);
  }

  /** Finds the owner among the brokers: a standby answers {@code /metrics} with its own zeros. */
  public Optional<Owner> owner(String cell) {
    var found = cells.find(cell);
    for (var url : found.brokerUrls()) {
      try {
        var metrics =
            Json.readObjectOrEmpty(call(found, List.of(url), "GET", "/metrics", null).body());
        if (metrics.path("role").asString("").equals("owner")) {
          return Optional.of(new Owner(url, metrics));
        }
      } catch (HttpProblem e) {
        // This broker is away; the next one may have taken over.
      }
    }
    return Optional.empty();
  }

  /** Sets a switch. The audit row comes first, so that no switch changes without one. */
  public BrokerNamespace.Answer set(String cell, String path, ObjectNode body) {
    var found = cells.find(cell);
    var meta = Json.object().put("cell", found.slug()).put("body", body.toString());
    ledger.change(mutation -> mutation.audit(null, null, "broker_called", "POST " + path, meta));
    return call(found, found.brokerUrls(), "POST", path, Json.bytes(body));
  }

  private static BrokerNamespace.Answer call(
      Cells.Cell cell, List<String> urls, String method, String path, byte[] body) {
    try (var broker = new BrokerNamespace(urls, cell.cellSecret(), Clusters.DEFAULT_NAMESPACE)) {
      var answer = broker.call(method, path, body, ANSWER_BYTES_MAX);
      // The console would take the broker's 401 for the end of its own session.
      if (answer.status() == 401) {
        throw unavailable(cell, "refuses the cell's secret");
      }
      return answer;
    } catch (IOException e) {
      throw unavailable(cell, "does not answer");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unavailable(cell, "was not waited for");
    }
  }

  private static HttpProblem unavailable(Cells.Cell cell, String why) {
    return new HttpProblem(
        503, "the broker of cell %s %s".formatted(cell.slug(), why), "unavailable");
  }
}
