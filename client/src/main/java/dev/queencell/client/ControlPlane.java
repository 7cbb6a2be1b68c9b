package dev.queencell.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A client for the admin API of the tenant-state service, which creates tenants, their clusters
 * (sets of queues) and API keys. Thread-safe; calls block.
 */
public final class ControlPlane {
  /** How many hashes one {@link #checkKeys} call takes. */
  public static final int KEY_HASHES_MAX = 256;

  /** How many tenants one {@link #bootstrapAll} call takes. */
  public static final int BOOTSTRAPS_MAX = 100;

  private final HttpTransport http;
  private final long timeoutMs;
  private final HttpTransport.Headers headers;

  ControlPlane(HttpTransport http, long timeoutMs, String adminToken) {
    this.http = http;
    this.timeoutMs = timeoutMs;
    this.headers = new HttpTransport.Headers().with("x-queen-cp-token", adminToken);
  }

  /**
   * A bootstrapped tenant, which has one cluster of the same slug.
   *
   * @param apiKey plain text of the key that this call created; empty when it created none
   */
  public record Tenant(
      String tenantId, String clusterId, String brokerTenantUuid, String keyId, String apiKey) {}

  /**
   * Creates tenant, cluster and key where they are missing; names that exist are left alone.
   *
   * @param cell slug of the cell to place it on; empty takes the only one
   * @param keyName a key of this name is created when there is none yet
   */
  public Tenant bootstrap(String slug, String plan, String cell, String keyName) {
    var request = Json.MAPPER.createObjectNode();
    request.put("tenant_slug", slug).put("plan", plan).put("key_name", keyName);
    return tenant(post("/api/cp/bootstrap", cell.isEmpty() ? request : request.put("cell", cell)));
  }

  /**
   * {@link #bootstrap} for many tenants in one transaction; returns them in request order.
   *
   * @param slugs at most {@link #BOOTSTRAPS_MAX}
   * @param cell slug of the cell to place them on
   */
  public List<Tenant> bootstrapAll(List<String> slugs, String plan, String cell, String keyName) {
    var request = Map.of("tenant_slugs", slugs, "plan", plan, "cell", cell, "key_name", keyName);
    var tenants = new ArrayList<Tenant>();
    post("/api/cp/bootstrap/batch", request)
        .path("tenants")
        .forEach(one -> tenants.add(tenant(one)));
    return tenants;
  }

  private static Tenant tenant(JsonNode response) {
    return new Tenant(
        response.path("tenant_id").asText(""),
        response.path("cluster_id").asText(""),
        response.path("broker_tenant_uuid").asText(""),
        response.path("key_id").asText(""),
        response.path("api_key").asText(""));
  }

  /**
   * Issues one more key for a cluster, with every scope.
   *
   * @param name must be new to the cluster
   * @return the key's plain text, returned only this once
   */
  public String issueKey(String clusterId, String name) {
    var request = new LinkedHashMap<String, Object>();
    request.put("cluster_id", clusterId);
    request.put("name", name);
    request.put("scopes", List.of("produce", "consume", "admin", "read"));
    return post("/api/cp/keys", request).path("api_key").asText("");
  }

  /**
   * Which keys are still accepted.
   *
   * @param sha256Hex lowercase hex SHA-256 of keys, at most {@link #KEY_HASHES_MAX}
   * @return per hash the slug of the cluster that it opens; empty for one that is not accepted
   */
  public Map<String, String> checkKeys(List<String> sha256Hex) {
    var clusters = new LinkedHashMap<String, String>();
    for (var row : post("/api/cp/keys/check", Map.of("key_hashes", sha256Hex)).path("results")) {
      boolean valid = row.path("valid").asBoolean(false);
      clusters.put(
          row.path("key_hash").asText(""), valid ? row.path("cluster_slug").asText("") : "");
    }
    return clusters;
  }

  /** The code of every cluster's plan, by the cluster's slug. */
  public Map<String, String> plansOfClusters() {
    var plans = new LinkedHashMap<String, String>();
    var after = "";
    do {
      var path = "/api/cp/clusters" + (after.isEmpty() ? "" : "?after=" + after);
      var page = Json.tree(path, http.send("GET", path, headers, null, 0, timeoutMs).body());
      for (var cluster : page.path("clusters")) {
        plans.put(cluster.path("slug").asText(""), cluster.path("plan_code").asText(""));
      }
      after = page.path("next_after").isTextual() ? page.path("next_after").asText() : "";
    } while (!after.isEmpty());
    return plans;
  }

  /** Puts a cluster on another plan. */
  public void setPlan(String clusterId, String plan) {
    send("PUT", "/api/cp/clusters/" + clusterId + "/plan", Map.of("plan", plan));
  }

  private JsonNode post(String path, Object request) {
    return send("POST", path, request);
  }

  private JsonNode send(String method, String path, Object request) {
    var body = Json.bytes(request);
    var response = http.send(method, path, headers, body, body.length, timeoutMs);
    return Json.tree(path, response.body());
  }
}
