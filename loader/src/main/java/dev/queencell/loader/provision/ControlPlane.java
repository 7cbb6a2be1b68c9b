package dev.queencell.loader.provision;

import dev.queencell.cell.api.Api;
import dev.queencell.platform.Json;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * A client for the admin API of the tenant-state service, which creates tenants, their clusters
 * (sets of queues) and API keys. A call that fails throws an {@link IllegalStateException}.
 * Thread-safe; calls block.
 */
final class ControlPlane implements AutoCloseable {
  /** How many hashes one {@link #checkKeys} call takes. */
  static final int KEY_HASHES_MAX = 256;

  /** How many tenants one {@link #bootstrapAll} call takes. */
  static final int BOOTSTRAPS_MAX = 100;

  private static final int ERROR_TEXT_MAX = 300;

  private final Api api;

  ControlPlane(String url, String adminToken, Duration deadline) {
    api =
        new Api(
            url.replaceFirst("/+$", ""),
            Map.of("x-queen-cp-token", adminToken),
            deadline,
            List.of());
  }

  /**
   * A bootstrapped tenant, which has one cluster of the same slug.
   *
   * @param apiKey plain text of the key that this call created; empty when it created none
   */
  record Tenant(String clusterId, String brokerTenantUuid, String apiKey) {}

  /**
   * Creates tenants, clusters and keys where they are missing, in one transaction; names that exist
   * are left alone. Returns the tenants in request order.
   *
   * @param slugs at most {@link #BOOTSTRAPS_MAX}
   * @param cell slug of the cell to place them on
   * @param keyName a key of this name is created where there is none yet
   */
  List<Tenant> bootstrapAll(List<String> slugs, String plan, String cell, String keyName) {
    var request = Map.of("tenant_slugs", slugs, "plan", plan, "cell", cell, "key_name", keyName);
    var tenants = post("/api/cp/bootstrap/batch", request).path("tenants");
    return tenants.valueStream().map(ControlPlane::tenant).toList();
  }

  private static Tenant tenant(JsonNode response) {
    return new Tenant(
        response.path("cluster_id").asString(""),
        response.path("broker_tenant_uuid").asString(""),
        response.path("api_key").asString(""));
  }

  /**
   * Issues one more key for a cluster, with every scope.
   *
   * @param name must be new to the cluster
   * @return the key's plain text, returned only this once
   */
  String issueKey(String clusterId, String name) {
    var request = Json.object().put("cluster_id", clusterId).put("name", name);
    request.putPOJO("scopes", List.of("produce", "consume", "admin", "read"));
    return post("/api/cp/keys", request).path("api_key").asString("");
  }

  /**
   * Which keys are still accepted.
   *
   * @param sha256Hex lowercase hex SHA-256 of keys, at most {@link #KEY_HASHES_MAX}
   * @return per hash the slug of the cluster that it opens; empty for one that is not accepted
   */
  Map<String, String> checkKeys(List<String> sha256Hex) {
    var clusters = new LinkedHashMap<String, String>();
    for (var row : post("/api/cp/keys/check", Map.of("key_hashes", sha256Hex)).path("results")) {
      boolean valid = row.path("valid").asBoolean(false);
      clusters.put(
          row.path("key_hash").asString(""), valid ? row.path("cluster_slug").asString("") : "");
    }
    return clusters;
  }

  /** The code of every cluster's plan, by the cluster's slug. */
  Map<String, String> plansOfClusters() {
    var plans = new LinkedHashMap<String, String>();
    var after = "";
    do {
      var path = "/api/cp/clusters" + (after.isEmpty() ? "" : "?after=" + after);
      var page = send("GET", path, null);
      for (var cluster : page.path("clusters")) {
        plans.put(cluster.path("slug").asString(""), cluster.path("plan_code").asString(""));
      }
      after = page.path("next_after").isString() ? page.path("next_after").asString() : "";
    } while (!after.isEmpty());
    return plans;
  }

  /** Puts a cluster on another plan. */
  void setPlan(String clusterId, String plan) {
    send("PUT", "/api/cp/clusters/" + clusterId + "/plan", Map.of("plan", plan));
  }

  private JsonNode post(String path, Object request) {
    return send("POST", path, request);
  }

  private JsonNode send(String method, String path, Object request) {
    Api.Response response;
    try {
      response =
          api.send(method, path, request == null ? "" : Json.mapper().writeValueAsString(request));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("%s %s: interrupted".formatted(method, path), e);
    }
    if (!response.isSuccess() || !response.json().isObject()) {
      var outcome = response.status() == 0 ? "got no response" : "answered " + response.status();
      var text = response.body().substring(0, Math.min(response.body().length(), ERROR_TEXT_MAX));
      throw new IllegalStateException(
          "%s %s%s %s: %s".formatted(method, api.url(), path, outcome, text));
    }
    return response.json();
  }

  @Override
  public void close() {
    api.close();
  }
}
