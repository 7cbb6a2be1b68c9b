package dev.queencell.proxy.directory;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.route.Feature;
import dev.queencell.proxy.upstream.CellBrokers;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The proxy's immutable copy of one cluster (a tenant's set of queues): its ids, status, plan
 * limits and features, and the brokers that serve it.
 *
 * @param brokerTenantUuid the tenant's id at the broker
 * @param planCode empty for a code that no header can carry
 * @param isMonthUsedUp whether the monthly quota blocks pushes
 * @param isStorageFull whether its broker last reported that it refuses pushes for the storage
 *     quota
 * @param brokers the brokers of its cell, the installation that hosts it
 * @param cellAuthorization the {@code Authorization} header for the broker, or null for none
 * @param terms the tenant-state service's JSON of everything but the ids and the slug (short name);
 *     holds the cell's secret
 */
public record ClusterView(
    String id,
    String slug,
    String brokerTenantUuid,
    ClusterStatus status,
    String planCode,
    ClusterLimits limits,
    Set<Feature> features,
    boolean isMonthUsedUp,
    boolean isStorageFull,
    String cellSlug,
    CellBrokers brokers,
    String cellAuthorization,
    String terms) {

  private static final Pattern PLAN_CODE =
      Pattern.compile("[!-~]{1,%d}".formatted(PlanHeaders.CODE_CHARS_MAX));

  static ClusterView of(JsonNode view) {
    var names = List.of("id", "slug", "tenant_id", "broker_tenant_uuid", "used");
    return ofTerms(((ObjectNode) view.deepCopy()).remove(names)).named(view);
  }

  /** A cluster without names yet. */
  static ClusterView ofTerms(JsonNode view) {
    var secret = view.at("/cell/secret");
    return new ClusterView(
        "",
        "",
        "",
        view.at("/cell/out_of_reach").asBoolean(false)
            ? ClusterStatus.OUT_OF_REACH
            : ClusterStatus.of(view.path("status").asString(null)),
        view.path("plan_code").stringValueOpt().filter(PLAN_CODE.asMatchPredicate()).orElse(""),
        ClusterLimits.of(view.get("limits")),
        features(view.path("features")),
        view.at("/blocks/monthly").asBoolean(false),
        view.at("/blocks/storage").asBoolean(false),
        view.at("/cell/slug").stringValue(),
        CellBrokers.read(view.path("cell")),
        secret.isString() ? "Bearer " + secret.stringValue() : null,
        view.toString());
  }

  ClusterView named(JsonNode names) {
    return named(
        names.get("id").stringValue(),
        names.get("slug").stringValue(),
        names.get("broker_tenant_uuid").stringValue());
  }

  /** Another cluster on the same terms, which shares their objects with this one. */
  ClusterView named(String otherId, String otherSlug, String otherTenantUuid) {
    return new ClusterView(
        otherId,
        otherSlug,
        otherTenantUuid,
        status,
        planCode,
        limits,
        features,
        isMonthUsedUp,
        isStorageFull,
        cellSlug,
        brokers,
        cellAuthorization,
        terms);
  }

  /**
   * Writes the headers that identify the tenant and authenticate the proxy at a broker.
   *
   * @param grants those of the request's API key, encoded; null for none
   */
  public void identify(boolean tenantHeader, String grants, BiConsumer<String, String> header) {
    if (grants != null) {
      header.accept(InternalHeader.TENANT.field, brokerTenantUuid + Grants.SEPARATOR + grants);
    } else if (tenantHeader) {
      header.accept(InternalHeader.TENANT.field, brokerTenantUuid);
    }
    if (cellAuthorization != null) {
      header.accept("Authorization", cellAuthorization);
    }
  }

  @Override
  public String toString() {
    return "ClusterView[" + slug + "]";
  }

  private static Set<Feature> features(JsonNode flags) {
    var features = EnumSet.allOf(Feature.class);
    features.removeIf(feature -> !flags.path(feature.wireName()).booleanValue(false));
    return features;
  }
}
