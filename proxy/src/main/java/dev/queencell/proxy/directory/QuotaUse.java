package dev.queencell.proxy.directory;

import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * The fraction of one quota that a cluster (a tenant's set of queues) has used, as counted by the
 * tenant-state service.
 *
 * @param tenant the cluster's id at the broker
 * @param ratio 1 at the limit
 */
public record QuotaUse(String cluster, String tenant, String limit, double ratio) {
  /** The quotas of a listed cluster, without the unlimited ones. */
  static Stream<QuotaUse> of(JsonNode view) {
    var limits = view.path("limits");
    return view.path("used")
        .propertyStream()
        .filter(used -> limits.path(used.getKey()).isNumber())
        .map(used ->
            new QuotaUse(
                view.get("slug").stringValue(),
                view.get("broker_tenant_uuid").stringValue(),
                used.getKey(),
                ratio(used.getValue().longValue(), limits.get(used.getKey()).longValue())));
  }

  /** A row of the fullest quotas. */
  static QuotaUse ofRow(JsonNode row) {
    return new QuotaUse(
        row.get("slug").stringValue(),
        row.get("broker_tenant_uuid").stringValue(),
        row.get("quota").stringValue(),
        row.get("ratio").doubleValue());
  }

  private static double ratio(long used, long limit) {
    return limit == 0 ? 1 : (double) used / limit;
  }
}
