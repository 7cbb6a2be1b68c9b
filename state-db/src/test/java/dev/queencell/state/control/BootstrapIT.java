package dev.queencell.state.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.state.ControlPlaneFixture;
import dev.queencell.state.StateClient;
import dev.queencell.testsupport.RunsAlone;
import dev.queencell.testsupport.TestSize;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that bootstrapping and provisioning each create a tenant in one idempotent call. */
class BootstrapIT extends ControlPlaneFixture {
  @Test
  void bootstrapMakesEverythingAndShowsTheKeyOnce() throws Exception {
    var made = bootstrap("acme");
    assertEquals(200, made.status(), made.body()::toString);
    var key = made.text("api_key");
    assertTrue(key.matches("qk_bench_[A-Za-z0-9_-]{43}"), key);
    assertEquals("free", made.text("plan_code"));
    assertTrue(made.body().at("/created/key").booleanValue());

    var checked =
        client.post("/api/cp/keys/check", "{\"key_hashes\": [\"%s\"]}".formatted(sha256(key)));
    assertTrue(checked.body().at("/results/0/valid").booleanValue());
    assertEquals("acme", checked.body().at("/results/0/cluster_slug").stringValue());
    assertEquals(0, count("SELECT count(*) FROM queen_proxy.api_keys WHERE key_hash LIKE 'qk%'"));

    var again = bootstrap("acme");
    assertEquals(made.text("tenant_id"), again.text("tenant_id"));
    assertEquals(made.text("cluster_id"), again.text("cluster_id"));
    assertEquals(made.text("broker_tenant_uuid"), again.text("broker_tenant_uuid"));
    assertEquals(made.text("key_id"), again.text("key_id"));
    assertTrue(again.body().get("api_key").isNull());
    assertFalse(again.body().at("/created/cluster").booleanValue());
  }

  /** Passwords are hashed one at a time, and a request that waits too long for that gets 503. */
  @Test
  @RunsAlone
  void manyBootstrapsOfOneSlugAtOnceGiveTheSameIdsAndOneKey() throws Exception {
    var calls = new ArrayList<Callable<StateClient.Response>>();
    // Each with a password, whose hash is slow.
    var body =
        "{\"tenant_slug\": \"acme\", \"admin_email\": \"ann@acme.test\", \"password\":"
            + " \"longenough\"}";
    IntStream.range(0, TestSize.of(10, 40))
        .forEach(i -> calls.add(() -> client.post("/api/cp/bootstrap", body)));
    var responses = new ArrayList<StateClient.Response>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var future : threads.invokeAll(calls)) {
        responses.add(future.get());
      }
    }
    assertEquals(
        List.of(200), responses.stream().map(StateClient.Response::status).distinct().toList());
    assertEquals(
        1, responses.stream().map(response -> response.text("cluster_id")).distinct().count());
    assertEquals(1, responses.stream().map(response -> response.text("key_id")).distinct().count());
    assertEquals(
        1, responses.stream().filter(response -> !response.body().get("api_key").isNull()).count());
    assertEquals(1, count("SELECT count(*) FROM queen_proxy.api_keys"));
    assertEquals(
        1,
        count("SELECT count(*) FROM queen_proxy.operations WHERE action = 'tenant_bootstrapped'"));
  }

  @Test
  void aBatchMakesWhatSingleBootstrapsMakeAndShowsEachKeyOnce() throws Exception {
    var known = bootstrap("known");
    var made = bootstrapBatch("\"b\", \"known\", \"a\", \"b\"");
    assertEquals(200, made.status(), made.body()::toString);
    var tenants = made.body().get("tenants");
    assertEquals(known.text("cluster_id"), tenants.at("/1/cluster_id").stringValue());
    assertTrue(tenants.at("/1/api_key").isNull());
    assertTrue(tenants.at("/3/api_key").isNull());

    var hash = sha256(tenants.at("/2/api_key").stringValue());
    var checked = client.post("/api/cp/keys/check", "{\"key_hashes\": [\"%s\"]}".formatted(hash));
    assertEquals("a", checked.body().at("/results/0/cluster_slug").stringValue());
    var again = bootstrap("a");
    for (var name : List.of("tenant_id", "cluster_id", "broker_tenant_uuid", "key_id")) {
      assertEquals(again.text(name), tenants.get(2).get(name).stringValue());
    }
    assertEquals(6, count("SELECT count(*) FROM queen_proxy.changes WHERE cluster_id IS NOT NULL"));
    assertEquals(1, count("SELECT count(DISTINCT (name, scopes)) FROM queen_proxy.api_keys"));
    var audited = " FROM queen_proxy.operations WHERE action = 'tenant_bootstrapped'";
    assertEquals(3, count("SELECT count(*)" + audited));
    assertEquals(1, count("SELECT count(DISTINCT (actor, meta))" + audited));
  }

  @Test
  void aBatchWithAnotherTenantsClusterSlugMakesNothing() throws Exception {
    client.post("/api/cp/bootstrap", "{\"tenant_slug\": \"acme\", \"cluster_slug\": \"taken\"}");
    assertEquals(409, bootstrapBatch("\"a\", \"taken\"").status());
    assertEquals(400, bootstrapBatch("\"a\", ".repeat(100) + "\"b\"").status());
    assertEquals(1, count("SELECT count(*) FROM queen_proxy.tenants"));
  }

  private StateClient.Response bootstrapBatch(String slugs) {
    return client.post(
        "/api/cp/bootstrap/batch", "{\"cell\": \"bench\", \"tenant_slugs\": [" + slugs + "]}");
  }

  @Test
  void aClusterSlugOfAnotherTenantIsRefusedAndLeavesNothingBehind() throws Exception {
    bootstrap("acme");
    var refused =
        client.post(
            "/api/cp/bootstrap", "{\"tenant_slug\": \"other\", \"cluster_slug\": \"acme\"}");
    assertEquals(409, refused.status());
    assertEquals("conflict", refused.code());
    assertTrue(refused.error().contains("cluster_slug"), refused.error());
    assertEquals(0, count("SELECT count(*) FROM queen_proxy.tenants WHERE slug = 'other'"));
  }

  @Test
  void bootstrapMakesAnAdminWhoCanLogInOnlyWithAPassword() throws Exception {
    var without =
        client.post(
            "/api/cp/bootstrap",
            "{\"tenant_slug\": \"acme\", \"admin_email\": \"Ann@Example.org\"}");
    assertFalse(without.body().get("can_login").booleanValue());
    var with =
        client.post(
            "/api/cp/bootstrap",
            """
            {"tenant_slug": "acme", "admin_email": "ann@example.org", "password": "correct horse"}\
            """);
    assertEquals(without.text("user_id"), with.text("user_id"));
    assertTrue(with.body().get("password_set").booleanValue());
    assertTrue(with.body().get("can_login").booleanValue());
    assertEquals(
        1, count("SELECT count(*) FROM queen_proxy.users WHERE password_hash LIKE '$2a$10$%'"));
    var again =
        client.post(
            "/api/cp/bootstrap",
            """
            {"tenant_slug": "acme", "admin_email": "ann@example.org", "password": "another one"}\
            """);
    assertFalse(again.body().get("password_set").booleanValue(), "a set password stays");
    var foreign =
        client.post(
            "/api/cp/bootstrap",
            "{\"tenant_slug\": \"other\", \"admin_email\": \"ann@example.org\"}");
    assertEquals(409, foreign.status());
  }

  @Test
  void aProvisionedKeyGetsTheChosenIdUnlessKeyOrIdIsTaken() throws Exception {
    var body =
        "{\"tenant_slug\": \"acme\", \"key_hash\": \"%s\", \"key_id\": \"%s\", \"scopes\": [\"read\"]}";
    var id = UUID.randomUUID().toString();
    for (int i = 0; i < 2; i++) {
      var made = client.post("/api/cp/provision", body.formatted(sha256("x"), id));
      assertEquals(id, made.text("key_id"));
    }
    var otherKey = client.post("/api/cp/provision", body.formatted(sha256("y"), id));
    assertEquals("key_id: that id belongs to another API key", otherKey.text("error"));
    var otherId = client.post("/api/cp/provision", body.formatted(sha256("x"), UUID.randomUUID()));
    assertEquals("key_id: that API key has another id", otherId.text("error"));
  }

  @Test
  void provisionIsDeclarative() throws Exception {
    var body =
        """
        {"tenant_slug": "acme", "cluster_slug": "acme-eu", "plan": "%s", "email": "a@b.c",
         "role": "viewer", "key_name": "k", "key_hash": "%s", "scopes": ["read"],
         "overrides": {"max_queues": null, "max_payload_bytes": 10}}\
        """;
    var first = client.post("/api/cp/provision", body.formatted("dev", sha256("x")));
    assertEquals(200, first.status(), first.body()::toString);
    assertEquals("dev", first.text("plan_code"));
    assertEquals(10, first.body().at("/overrides/max_payload_bytes").intValue());
    var second = client.post("/api/cp/provision", body.formatted("pro", sha256("x")));
    assertEquals(first.text("cluster_id"), second.text("cluster_id"));
    assertEquals(first.text("key_id"), second.text("key_id"));
    assertEquals("pro", second.text("plan_code"));
    assertFalse(second.body().at("/created/key").booleanValue());
  }
}
