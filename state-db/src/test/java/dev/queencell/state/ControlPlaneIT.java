package dev.queencell.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the control plane's API keys, tokens, rejections and restarts. */
class ControlPlaneIT extends ControlPlaneFixture {
  @Test
  void aKeyIsIssuedOnceAndRevokedOnce() throws Exception {
    var cluster = bootstrap("acme").text("cluster_id");
    var hash = sha256("qk_live_mine");
    var body =
        "{\"cluster_id\": \"%s\", \"name\": \"mine\", \"key_hash\": \"%s\", \"scopes\": [\"produce\"]}"
            .formatted(cluster, hash);
    var issued = client.post("/api/cp/keys", body);
    assertEquals(201, issued.status());
    assertFalse(issued.body().has("api_key"), "the caller has the key already");
    var again = client.post("/api/cp/keys", body);
    assertEquals(200, again.status());
    assertEquals(issued.text("id"), again.text("id"));
    assertTrue(again.body().get("existed").booleanValue());

    var other = bootstrap("other").text("cluster_id");
    assertEquals(409, client.post("/api/cp/keys", body.replace(cluster, other)).status());

    var revoked = client.delete("/api/cp/keys/" + issued.text("id"));
    assertFalse(revoked.body().get("already_revoked").booleanValue());
    assertTrue(
        client
            .delete("/api/cp/keys/" + issued.text("id"))
            .body()
            .get("already_revoked")
            .booleanValue());
    assertEquals(404, client.edge("/api/edge/keys/" + hash).status());
    assertEquals(409, client.post("/api/cp/keys", body).status(), "a revoked key stays revoked");
    assertEquals(
        "key_unknown", client.delete("/api/cp/keys/00000000-0000-0000-0000-000000000009").code());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "POST | /api/cp/bootstrap | {} | tenant_slug is missing",
        "POST | /api/cp/bootstrap | {\"tenant_slug\": \"-x\"} | tenant_slug is '-x'",
        "POST | /api/cp/bootstrap | {\"tenant_slug\": 5} | tenant_slug is not a string",
        "POST | /api/cp/bootstrap | {\"tenant_slug\": \"a\", \"plan\": \"gold\"} | no plan 'gold'",
        "POST | /api/cp/bootstrap | {\"tenant_slug\": \"a\", \"cell\": \"moon\"} | no cell 'moon'",
        "POST | /api/cp/bootstrap | {\"tenant_slug\": \"a\", \"password\": \"longenough\"} |"
            + " admin_email",
        "POST | /api/cp/keys | {\"grants\": [{\"queue\": \"q\"}]} | grants of Queen MQ 2.x",
        "POST | /api/cp/provision | {\"grants\": {\"q\": 1}} | grants of Queen MQ 2.x",
        "POST | /api/cp/bootstrap | {\"grants\": \"q\"} | grants of Queen MQ 2.x",
        "POST | /api/cp/bootstrap | {\"grants\": []} | tenant_slug is missing",
        "POST | /api/cp/bootstrap | {\"grants\": false} | tenant_slug is missing",
        "POST | /api/cp/bootstrap | [] | expected a JSON object",
        "POST | /api/cp/bootstrap | { | bad body",
        "POST | /api/cp/cells | {\"slug\": \"a\", \"base_url\": \"https://x\"} | base_url",
        "POST | /api/cp/cells | {\"slug\": \"a\", \"base_url\": \"http://u:p@x\"} | base_url",
        "POST | /api/cp/cells | {\"slug\": \"a\", \"base_url\": \"http://x/path\"} | base_url",
        "POST | /api/cp/keys | {\"cluster_id\": \"7\", \"name\": \"k\", \"scopes\": [\"read\"]} |"
            + " cluster_id",
        "POST | /api/cp/keys/check | {\"key_hashes\": [\"ABC\"]} | key_hashes[0]",
        "POST | /api/cp/keys/check | {} | key_hashes is missing",
        "PUT | /api/cp/tenants/acme/status | {\"status\": \"gone\"} | status is 'gone'",
        "PUT | /api/cp/settings | {\"enforced\": true} | enforce is missing",
        "PUT | /api/cp/clusters/x/plan | {\"plan\": \"free\"} | cluster id",
      })
  void badInputIsNamed(String method, String path, String body, String expected) {
    var refused = client.call(method, path, body, "x-queen-cp-token", StateClient.ADMIN_TOKEN);
    assertEquals(400, refused.status(), refused.body()::toString);
    assertEquals("invalid", refused.code());
    assertTrue(refused.error().contains(expected), refused.error());
    assertFalse(refused.error().contains("\n"), refused.error());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"max_pigeons\": 1} | max_pigeons",
        "{\"max_queues\": \"7\"} | max_queues",
        "{\"max_queues\": -1} | max_queues",
        "{\"max_queues\": 1.5} | max_queues",
        "'' | there is no body",
      })
  void badOverridesAreNamed(String body, String expected) {
    var cluster = bootstrap("acme").text("cluster_id");
    var refused = client.put("/api/cp/clusters/" + cluster + "/overrides", body);
    assertEquals(400, refused.status());
    assertTrue(refused.error().contains(expected), refused.error());
  }

  @Test
  void aBodyOverOneMebibyteIsRefused() {
    var refused = client.post("/api/cp/bootstrap", " ".repeat(1024 * 1024 + 1));
    assertEquals(413, refused.status());
  }

  @ParameterizedTest
  @CsvSource({
    "/api/cp/cells, x-queen-cp-token, ",
    "/api/cp/cells, x-queen-cp-token, wrong",
    "/api/cp/cells, x-queen-cp-token, edge-token-of-the-test",
    "/api/cp/cells, x-queen-edge-token, admin-token-of-the-test",
    "/api/cp/nothing, x-queen-cp-token, wrong",
    "/api/edge/changes, x-queen-edge-token, admin-token-of-the-test",
    "/api/edge/changes, x-queen-edge-token, ",
  })
  void onlyTheRightTokenInTheRightHeaderOpens(String path, String header, String token) {
    var refused = client.call("GET", path, null, header, token);
    assertEquals(401, refused.status());
    assertEquals("unauthorized", refused.code());
    assertFalse(refused.error().contains("-token-of-the-test"));
  }

  @Test
  void healthNeedsNoToken() {
    var health = client.call("GET", "/healthz", null, null, null);
    assertEquals(200, health.status());
    assertEquals("ok", health.text("status"));
  }

  @Test
  void theStateOutlivesTheProcess() throws Exception {
    var made = bootstrap("acme");
    service.close();
    client.close();
    service = StateMain.start(config());
    client = new StateClient(service.port());
    assertEquals(made.text("cluster_id"), bootstrap("acme").text("cluster_id"));
    assertNotEquals("", client.get("/api/cp/clusters/acme").text("broker_tenant_uuid"));
  }
}
