package dev.queencell.state.control;

import dev.queencell.http.Json;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/** The audit trail as the console shows it: newest first, with names beside ids. Thread-safe. */
public final class AuditTrail {
  /**
   * Rows of the trail.
   *
   * @param nextBefore the id at which the next page starts; null on the last page
   */
  public record Page(List<ObjectNode> operations, String nextBefore) {}

  public static final int ROWS_DEFAULT = 50;
  public static final int ROWS_MAX = 200;

  private final Ledger ledger;

  public AuditTrail(Ledger ledger) {
    this.ledger = ledger;
  }

  /**
   * Reads one page.
   *
   * @param tenantId null for the rows of all tenants and cells
   * @param clusterId null for the rows of all clusters
   * @param before the id of the last row of the previous page, or null
   */
  public Page page(UUID tenantId, UUID clusterId, UUID before, int rows) {
    var found =
        ledger.read(
            tx ->
                tx.list(
                    "ledger/trail",
                    ObjectNode.class,
                    tenantId,
                    tenantId,
                    clusterId,
                    clusterId,
                    before,
                    before,
                    rows + 1));
    return found.size() > rows
        ? new Page(found.subList(0, rows), found.get(rows - 1).get("id").asString())
        : new Page(found, null);
  }

  /**
   * Notes a change that a person asks of a broker through the proxy.
   *
   * @param clusterId null for a change of the whole cell, which no tenant's trail shows
   * @param call method, path and query
   * @param body of the call, or null
   */
  public void noteBrokerCall(UUID userId, UUID clusterId, String call, String body) {
    ledger.change(
        mutation -> {
          var tenantId =
              clusterId == null ? null : Clusters.get(mutation.tx(), clusterId).tenantId();
          mutation.auditUser(
              userId, tenantId, clusterId, "broker_called", call, Json.object().put("body", body));
        });
  }
}
