package dev.queencell.state.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanLimit;
import dev.queencell.state.ControlPlaneFixture;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests the API by which a proxy reads a cluster's configuration and follows its changes. */
class EdgeViewIT extends ControlPlaneFixture {
  @Test
  void theEdgeSeesPlanOverridesStatusAndCellMerged() throws Exception {
    var cluster = bootstrap("acme").text("cluster_id");
    client.put(
        "/api/cp/clusters/" + cluster + "/overrides",
        "{\"max_req_per_sec\": null, \"max_payload_bytes\": 7}");
    client.put("/api/cp/tenants/acme/status", "{\"status\": \"grace\"}");
    var seen = client.edge("/api/edge/clusters/by-slug/acme").body();
    assertEquals("push_blocked", seen.get("status").stringValue());
    assertTrue(seen.at("/limits/max_req_per_sec").isNull());
    assertEquals(7, seen.at("/limits/max_payload_bytes").intValue());
    assertEquals(20, seen.at("/limits/max_msgs_per_sec").intValue());
    assertEquals(BROKER_URL, seen.at("/cell/base_url").stringValue());
    assertEquals("s3cret", seen.at("/cell/secret").stringValue());
    assertEquals(seen, client.edge("/api/edge/clusters/by-id/" + cluster).body());
    assertEquals("cluster_unknown", client.edge("/api/edge/clusters/by-slug/nobody").code());
  }

  @Test
  void aCellThatMovesMakesTheEdgeForgetEverything() throws Exception {
    var start = client.edge("/api/edge/changes").body();
    var moved =
        client.post(
            "/api/cp/cells", "{\"slug\": \"bench\", \"base_url\": \"http://127.0.0.1:7777/\"}");
    assertFalse(moved.body().get("created").booleanValue());
    assertEquals("http://127.0.0.1:7777", moved.text("base_url"));
    assertTrue(moved.body().get("has_secret").booleanValue(), "an omitted secret stays");
    assertFalse(moved.body().toString().contains("s3cret"));
    assertEquals(List.of("all"), kinds(changesAfter(start, 0)));
  }

  @Test
  void aBenchClusterHasNoLimitsAndAllFeatures() throws Exception {
    client.post("/api/cp/bootstrap", "{\"tenant_slug\": \"t0\", \"plan\": \"bench\"}");
    var seen = client.edge("/api/edge/clusters/by-slug/t0").body();
    assertEquals(86_400, seen.at("/limits/default_retention_seconds").intValue());
    seen.get("limits")
        .propertyStream()
        .filter(limit -> !limit.getKey().equals("default_retention_seconds"))
        .forEach(limit -> assertTrue(limit.getValue().isNull(), limit.getKey()));
    assertEquals(PlanLimit.columns(), List.copyOf(seen.get("limits").propertyNames()));
    assertEquals(
        "ephemeral kv sqs streams targets timers traces",
        seen.get("features").propertyNames().stream().sorted().collect(Collectors.joining(" ")));
  }

  @Test
  void aWaitingFollowerIsNotifiedAtOnce() throws Exception {
    var start = client.edge("/api/edge/changes").body();
    assertTrue(start.get("reset").booleanValue());
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      long began = System.nanoTime();
      var told = threads.submit(() -> changesAfter(start, 20_000));
      bootstrap("acme");
      var page = told.get();
      assertTrue(System.nanoTime() - began < 15_000_000_000L, "it was told before its wait ended");
      assertEquals(List.of("cluster", "key"), kinds(page));
      assertEquals("acme", page.at("/changes/0/cluster_slug").stringValue());
      assertEquals(List.of(), kinds(changesAfter(page, 0)));
    }
  }

  @Test
  void aFollowerOfAnotherDatabaseMustForgetEverything() throws Exception {
    var start = client.edge("/api/edge/changes").body();
    var foreign =
        client.edge("/api/edge/changes?epoch=00000000-0000-0000-0000-000000000009&after=0").body();
    assertTrue(foreign.get("reset").booleanValue());
    var ahead =
        client
            .edge(
                "/api/edge/changes?epoch=%s&after=999".formatted(start.get("epoch").stringValue()))
            .body();
    assertTrue(ahead.get("reset").booleanValue());
  }
}
