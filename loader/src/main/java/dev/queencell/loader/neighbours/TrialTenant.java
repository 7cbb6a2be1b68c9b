package dev.queencell.loader.neighbours;

import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * A temporary tenant for one run of a noisy-neighbour scenario, with connections of its own.
 * Closing it deletes the tenant.
 */
final class TrialTenant implements AutoCloseable {
  private static final List<String> RATE_LIMITS =
      List.of("max_req_per_sec", "req_burst", "max_msgs_per_sec", "msgs_burst", "max_batch_items");

  /** For a change of a cluster's limits to reach the proxy. */
  private static final long CHANGE_MS = 500;

  /** Calls the proxy with the tenant's key. */
  final Endpoint api;

  /** Calls the proxy under the tenant's host name, without credentials. */
  final Endpoint anonymous;

  private final Endpoint controlPlane;
  private final String slug = "neighbour-" + UUID.randomUUID().toString().substring(0, 8);
  private final String clusterPath;
  private final ObjectNode features = Json.object();

  /** Makes the tenant on a plan, and grants it features that the plan may lack. */
  TrialTenant(Endpoint controlPlane, URI proxy, String cell, String plan, String... granted) {
    this.controlPlane = controlPlane;
    var request = Json.object().put("tenant_slug", slug).put("plan", plan).put("cell", cell);
    var made = controlPlane.must("POST", "/api/cp/bootstrap", request.toString()).json();
    clusterPath = "/api/cp/clusters/" + made.path("cluster_id").asString();
    anonymous = controlPlane.withNewPool(proxy, Map.of("Host", slug + ".localhost"));
    api = anonymous.with("Authorization", "Bearer " + made.path("api_key").asString());
    List.of(granted).forEach(feature -> features.put(feature, true));
    if (granted.length > 0) {
      override(features);
    }
  }

  /** Stores data with the rate limits lifted, which would take minutes within the plan. */
  void withoutRateLimits(Runnable store) {
    var lifted = features.deepCopy();
    RATE_LIMITS.forEach(lifted::putNull);
    override(lifted);
    store.run();
    override(features);
  }

  /** Gives the tenant a limit of its own. */
  void limit(String name, long value) {
    override(features.put(name, value));
  }

  /** Sends the same push repeatedly. */
  void store(int times, String push) {
    for (int i = 0; i < times; i++) {
      api.must("POST", "/api/v1/push", push);
    }
  }

  /** Gives the tenant an administrator; returns the body of that person's sign-in. */
  String addPerson() {
    var email = "admin@" + slug + ".invalid";
    var password = UUID.randomUUID().toString();
    var request = Json.object().put("tenant_slug", slug).put("admin_email", email);
    controlPlane.must("POST", "/api/cp/bootstrap", request.put("password", password).toString());
    return Json.object().put("email", email).put("password", password).toString();
  }

  /** Begins a move of the tenant's cluster; returns the move's state. */
  String moveTo(String cell) {
    return stateOf(
        controlPlane.post(clusterPath + "/move", Json.object().put("cell", cell).toString()));
  }

  String moveState() {
    return stateOf(controlPlane.get(clusterPath + "/move"));
  }

  /** A move that the control plane refuses counts as undone. */
  private static String stateOf(Endpoint.Response move) {
    return move.isOk() ? move.json().path("state").asString() : "undone";
  }

  private void override(ObjectNode limits) {
    controlPlane.must("PUT", clusterPath + "/overrides", limits.toString());
    Interrupts.sleep(CHANGE_MS);
  }

  @Override
  public void close() throws IOException {
    api.http().close();
    controlPlane.must("PUT", "/api/cp/tenants/" + slug + "/status", "{\"status\":\"deleting\"}");
    controlPlane.must("POST", "/api/cp/tenants/" + slug + "/purge", "{}");
  }
}
