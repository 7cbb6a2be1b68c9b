package dev.queencell.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.platform.Json;
import java.util.List;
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

  @Test
  void aKeyWithGrantsHasNoScopesAndItsRotationKeepsThem() throws Exception {
    var cluster = bootstrap("acme").text("cluster_id");
    var grants = Json.mapper().readTree("[{\"queue\":\"q*\",\"ops\":[\"produce\"]}]");
    var hash = sha256("qk_live_mine");
    var body =
        Json.object().put("cluster_id", cluster).put("name", "partner").put("key_hash", hash);
    var issued = client.post("/api/cp/keys", body.set("grants", grants).toString());
    assertEquals(200, client.post("/api/cp/keys", body.toString()).status());
    var narrower = body.toString().replace("q*", "q");
    assertEquals(409, client.post("/api/cp/keys", narrower).status(), "the key allows more");
    assertEquals(400, client.post("/api/cp/keys", body.toString().replace("q*", "*q")).status());
    body.putArray("scopes").add("read");
    assertEquals(400, client.post("/api/cp/keys", body.toString()).status());
    var rotation = "/api/cp/keys/" + issued.text("id") + "/rotate";
    assertEquals(400, client.post(rotation, "{\"grants\":" + grants + "}").status());

    var next = sha256(client.post(rotation, "{}").text("api_key"));

    var listed = client.get("/api/cp/clusters/acme/keys").body().get("keys");
    assertTrue(listed.get(0).get("grants").isNull());
    assertEquals(
        List.of(grants, grants), List.of(listed.get(1).get("grants"), listed.get(2).get("grants")));
    var view = client.edge("/api/edge/keys/" + next);
    assertEquals(grants, Grants.decode(view.text("grants")).json());
    assertTrue(view.body().get("scopes").isEmpty());
    execute("UPDATE queen_proxy.api_keys SET grants = '[1]' WHERE key_hash = '" + next + "'");
    assertFalse(client.edge("/api/edge/keys/" + next).body().has("grants"));
  }

  @Test
  void aProvisionedKeyMayHaveGrants() throws Exception {
    var hash = sha256("qk_live_mine");
    var body = Json.object().put("tenant_slug", "acme").put("key_hash", hash);
    body.putArray("grants").addObject().put("kv", "n").putArray("ops").add("read");

    client.post("/api/cp/provision", body.toString());

    assertEquals(
        body.get("grants"),
        Grants.decode(client.edge("/api/edge/keys/" + hash).text("grants")).json());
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
        "POST | /api/cp/provision | {\"tenant_slug\": \"t\", \"grants\": [1]} | grants is accepted only",
        "POST | /api/cp/bootstrap | {\"grants\": \"q\"} | grants is accepted only",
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
