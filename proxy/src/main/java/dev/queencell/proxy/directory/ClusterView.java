package dev.queencell.proxy.directory;

import dev.queencell.http.Json;
import dev.queencell.proxy.route.Feature;
import dev.queencell.proxy.upstream.CellBrokers;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.BiConsumer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A cluster as the edge applies it.
 *
 * @param brokerTenantUuid what the broker knows the tenant by
 * @param blocks the quotas that are used up
 * @param brokers of its cell
 * @param cellAuthorization the {@code Authorization} header for the broker, or null for none
 */
public record ClusterView(
    String id,
    String slug,
    String brokerTenantUuid,
    ClusterStatus status,
    ClusterLimits limits,
    Set<Feature> features,
    Blocks blocks,
    String cellSlug,
    CellBrokers brokers,
    String cellAuthorization) {

  private static final String SCHEME = "Bearer ";

  /**
   * The quotas that stop pushes, as the tenant state has them.
   *
   * @param storage more is kept than the plan allows
   * @param monthly the month's messages are used up
   */
  public record Blocks(boolean storage, boolean monthly) {}

  static ClusterView of(JsonNode view) {
    var secret = view.at("/cell/secret");
    return new ClusterView(
        view.get("id").stringValue(),
        view.get("slug").stringValue(),
        view.get("broker_tenant_uuid").stringValue(),
        ClusterStatus.of(view.path("status").asString(null)),
        ClusterLimits.of(view.get("limits")),
        features(view.path("features")),
        new Blocks(
            view.at("/blocks/storage").asBoolean(false),
            view.at("/blocks/monthly").asBoolean(false)),
        view.at("/cell/slug").stringValue(),
        CellBrokers.read(view.path("cell")),
        secret.isString() ? SCHEME + secret.stringValue() : null);
  }

  /** Gives the headers by which a broker knows the tenant and trusts the proxy. */
  public void identify(boolean tenantHeader, BiConsumer<String, String> header) {
    if (tenantHeader) {
      header.accept("x-queen-tenant", brokerTenantUuid);
    }
    if (cellAuthorization != null) {
      header.accept("Authorization", cellAuthorization);
    }
  }

  /** The same view as the tenant state words it. */
  ObjectNode json() {
    var view =
        Json.object()
            .put("id", id)
            .put("slug", slug)
            .put("broker_tenant_uuid", brokerTenantUuid)
            .put("status", status.wireName());
    view.set("limits", limits.json());
    var flags = view.putObject("features");
    features.forEach(feature -> flags.put(feature.wireName(), true));
    view.putObject("blocks").put("storage", blocks.storage()).put("monthly", blocks.monthly());
    brokers
        .writeTo(view.putObject("cell"))
        .put("slug", cellSlug)
        .put(
            "secret",
            cellAuthorization == null ? null : cellAuthorization.substring(SCHEME.length()));
    return view;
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
