package dev.queencell.state.broker;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import dev.queencell.state.control.Ledger;
import dev.queencell.state.control.Refusal;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks a cluster's broker about its queues, under the cell's secret and in the cluster's namespace.
 * The broker's answer is the answer, whatever it is; a broker that gives none is {@code
 * unavailable}. No limit of the plan holds here: operators go past the edge. Thread-safe.
 */
public final class BrokerCalls {
  private record Place(
      UUID id,
      String slug,
      UUID tenantId,
      UUID brokerTenantUuid,
      List<String> brokerUrls,
      String cellSecret,
      boolean deleting) {
    @Override
    public String toString() {
      return "Place[" + slug + "]";
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(BrokerCalls.class);
  private static final String CONFIGURE = "/api/v1/configure";
  private static final int ANSWER_BYTES_MAX = 16 * 1024 * 1024;
  private static final int SERVER_ERROR = 500;

  private final Ledger ledger;

  public BrokerCalls(Ledger ledger) {
    this.ledger = ledger;
  }

  /** The cluster's queues, as the broker lists them. */
  public BrokerNamespace.Answer queues(UUID clusterId) {
    return call(place(clusterId), "GET", BrokerNamespace.QUEUES, null);
  }

  /**
   * Configures a queue. What the broker took is audited; doing it again is audited again, because
   * only the broker knows whether it changed anything.
   *
   * @param queue its name, for the audit
   * @param body for the broker
   */
  public BrokerNamespace.Answer configure(UUID clusterId, String queue, byte[] body) {
    var place = place(clusterId);
    if (place.deleting()) {
      throw Refusal.deleting("cluster %s is being deleted".formatted(place.slug()));
    }
    var answer = call(place, "POST", CONFIGURE, body);
    if (answer.status() / 100 == 2) {
      ledger.change(
          mutation ->
              mutation.audit(
                  place.tenantId(), clusterId, "queue_configured", queue, Json.object()));
    }
    return answer;
  }

  private Place place(UUID clusterId) {
    return ledger.read(
        tx ->
            tx.one("broker/place", Place.class, clusterId)
                .orElseThrow(() -> Refusal.clusterUnknown(clusterId.toString())));
  }

  private static BrokerNamespace.Answer call(Place place, String method, String path, byte[] body) {
    try (var broker =
        new BrokerNamespace(place.brokerUrls(), place.cellSecret(), place.brokerTenantUuid())) {
      var answer = broker.call(method, path, body, ANSWER_BYTES_MAX);
      if (answer.status() >= SERVER_ERROR) {
        throw new IOException("it answered " + answer.status());
      }
      return answer;
    } catch (IOException e) {
      LOG.warn("the broker of cluster {}: {}", place.slug(), e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new HttpProblem(
        503, "the broker of cluster %s can't be asked".formatted(place.slug()), "unavailable");
  }
}
