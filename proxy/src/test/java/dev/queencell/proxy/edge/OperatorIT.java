package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.TenantState;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests signed-in users at the proxy's address without a cluster name: operators reach the control
 * plane, admins their own cluster.
 */
class OperatorIT extends EdgeFixture {
  private static final String HOST = "127.0.0.1:6711";
  private static final String OPERATOR = "operator@localhost";
  private static final String ADMIN = "admin@tenant.example";
  private static final String PASSWORD = "password of the test";

  private static TenantState.Tenant own;
  private static String operator;
  private static String admin;

  @BeforeAll
  static void signInBoth() {
    own = state.tenant("bench");
    state.person(own, ADMIN, PASSWORD);
    state.operator(OPERATOR, PASSWORD);
    var door = new EdgeClient(bench.plainProxy(Map.of()).port());
    operator = signIn(door, OPERATOR, PASSWORD).header("set-cookie").split(";", -1)[0];
    admin = signIn(door, ADMIN, PASSWORD).header("set-cookie").split(";", -1)[0];
  }

  @BeforeEach
  void startProxy() {
    restart(Map.of("QUEEN_PROXY_OPERATOR_ENABLED", "true"));
    tenant = state.tenant("bench");
  }

  @Test
  void hstsIsSentOnlyWhenItIsSetOverHttpsAndForAPublicName() {
    assertNull(hsts("https", "queues.example", "/console/"));
    restart(Map.of("QUEENCELL_PROXY_HSTS_S", "31536000"));
    for (var path : List.of("/console/", "/console/none.js", "/auth/login", "/auth/me")) {
      assertEquals("max-age=31536000", hsts("https", "queues.example:6711", path), path);
    }
    assertNull(hsts("http", "queues.example", "/console/"));
    for (var host : List.of("localhost:6711", "acme.LOCALHOST.", HOST, "[::1]:6711")) {
      assertNull(hsts("https", host, "/console/"), host);
    }
  }

  private String hsts(String scheme, String host, String path) {
    return client
        .get(path)
        .host(host)
        .header("X-Forwarded-Proto", scheme)
        .send()
        .header("strict-transport-security");
  }

  @Test
  void anOperatorSeesEveryClusterAndFirstTheOneWithoutTenant() {
    var me = as(operator, "GET", "/auth/me").send().json();
    assertEquals("broker-default", me.at("/clusters/0/slug").asString());
    assertTrue(me.get("clusters").findValuesAsString("slug").contains(tenant.slug()));
    var cluster = as(operator, "GET", "/api/cp/clusters/broker-default").send().json();
    assertEquals(new UUID(0, 1).toString(), cluster.get("broker_tenant_uuid").asString());
    assertEquals(1, as(admin, "GET", "/auth/me").send().json().get("clusters").size());
  }

  @Test
  void anOperatorsChangesAreAuditedUnderTheOperatorsName() {
    assertEquals(200, suspend().send().status());
    assertNewest("/api/cp/tenants/" + tenant.slug() + "/audit", OPERATOR, tenant.slug());

    var pause = "{\"enabled\":true}";
    as(operator, "POST", "/api/cp/cells/test/broker/system/maintenance").body(pause).send();
    assertNewest("/api/cp/audit", OPERATOR, "POST /api/v1/system/maintenance");
    as(operator, "POST", "/api/v1/system/maintenance/pop").body(pause).send();
    assertNewest("/api/cp/audit", OPERATOR, "POST /api/v1/system/maintenance/pop");
    assertFalse(as(admin, "GET", "/api/console/audit").send().text().contains("maintenance"));
  }

  @Test
  void theControlPlaneIsClosedToEverybodyElse() {
    for (var path : List.of("tenants", "audit", "history", "cells/test/broker/status")) {
      var route = "/api/cp/" + path;
      assertRefused(404, "route_blocked", as(admin, "GET", route).send());
      assertRefused(404, "route_blocked", call("GET", route).send());
      assertRefused(
          401,
          "unauthorized",
          client.get(route).host(HOST).header("x-queen-cp-token", TenantState.ADMIN_TOKEN).send());
    }
    var narrow =
        client.get("/auth/session-token").host(own.host()).header("Cookie", operator).send().json();
    assertRefused(
        404,
        "route_blocked",
        client.get("/api/cp/tenants").host(HOST).key(narrow.get("token").asString()).send());
    restart(Map.of());
    assertRefused(404, "route_blocked", as(operator, "GET", "/api/cp/tenants").send());
  }

  @Test
  void aSessionMakesNoOperatorsAndChangesNoCell() {
    assertRefused(403, "forbidden", as(operator, "PUT", "/api/cp/operators").body("{}").send());
    assertRefused(
        403, "forbidden", as(operator, "PUT", "/api/cp/operators/first").body("{}").send());
    assertRefused(403, "forbidden", as(operator, "POST", "/api/cp/cells").body("{}").send());
  }

  @Test
  void aSessionGivesNoOperatorAFirstPassword() {
    var email = "second@operators.example";
    state.person(tenant, email, null);
    state.makeOperator(email);
    var body =
        Json.object()
            .put("tenant_slug", tenant.slug())
            .put("admin_email", email)
            .put("password", PASSWORD);
    assertRefused(
        403, "forbidden", as(operator, "POST", "/api/cp/bootstrap").body(body.toString()).send());
    assertEquals(401, signIn(client, email, PASSWORD).status());
    state.person(tenant, email, PASSWORD);
    assertEquals(200, signIn(client, email, PASSWORD).status());
  }

  @Test
  void aCookieCountsForNothingWhenAnotherOriginAsks() {
    for (var header :
        List.of(
            Map.entry("Sec-Fetch-Site", "cross-site"),
            Map.entry("Sec-Fetch-Site", "same-site"),
            Map.entry("Sec-Fetch-Mode", "navigate"),
            Map.entry("Origin", "http://127.0.0.1:8080"),
            Map.entry("Origin", "null"))) {
      for (var change :
          List.of(suspend(), as(operator, "POST", "/api/v1/system/maintenance").body("{}"))) {
        assertRefused(
            401, "unauthorized", change.header(header.getKey(), header.getValue()).send());
      }
    }
    assertEquals(200, suspend().header("Origin", "http://" + HOST).send().status());
  }

  @Test
  void theBareAddressOpensOnlyClustersWithARole() {
    for (var path : List.of("/api/v1/resources/queues", "/api/console/audit")) {
      assertEquals(200, as(admin, "GET", path).send().status());
      assertRefused(
          403,
          "forbidden",
          client
              .get(path)
              .host(HOST)
              .header("Cookie", admin)
              .header("x-queen-act-cluster", tenant.slug())
              .send());
    }
  }

  @Test
  void anAdminRotatesOwnKeysOnlyAndFindsEachActionOnceInTheLog() {
    assertRefused(404, "not_found", rotate(tenant));
    var rotated = rotate(own);
    assertEquals(201, rotated.status(), rotated::text);
    assertEquals(
        200,
        client
            .get("/api/v1/resources/queues")
            .host(own.host())
            .key(rotated.json().get("key").asString())
            .send()
            .status());
    assertTrue(rotate(own).json().get("key").isNull());
    as(admin, "DELETE", "/api/v1/resources/queues/orders").send();
    assertNewest("/api/console/audit", ADMIN, "DELETE /api/v1/resources/queues/orders");

    var first = as(admin, "GET", "/api/console/audit?rows=1").send().json();
    var rest =
        as(admin, "GET", "/api/console/audit?before=" + first.get("next_before").asString())
            .send()
            .json();
    assertEquals(
        List.of("console_api_key_rotated", "tenant_bootstrapped", "tenant_bootstrapped"),
        rest.findValuesAsString("action"));
    assertEquals("default", rest.at("/operations/0/target_name").asString());
    assertTrue(rest.get("next_before").isNull());
  }

  @Test
  void theFirstOperatorGetsANewPasswordAndNoTenantsAccountBecomesOne() {
    state.operator(OPERATOR, "another password");
    state.operator(OPERATOR, "another password");
    assertEquals(401, signIn(client, OPERATOR, PASSWORD).status());
    assertEquals(401, as(operator, "GET", "/api/cp/tenants").send().status());
    var anew = signIn(client, OPERATOR, "another password");
    assertEquals(200, anew.status());
    operator = anew.header("set-cookie").split(";", -1)[0];
    assertEquals(
        1,
        bench.number("SELECT count(*) FROM queen_proxy.operations WHERE action = 'password_set'"));
    var refusal = assertThrows(AssertionError.class, () -> state.operator(ADMIN, PASSWORD));
    assertTrue(refusal.getMessage().contains("belongs to another tenant"));
  }

  private void assertNewest(String trail, String email, String target) {
    var response = as(operator, "GET", trail).send();
    assertEquals(email, response.json().at("/operations/0/actor_email").asString(), response::text);
    assertEquals(target, response.json().at("/operations/0/target").asString());
  }

  private EdgeClient.Response rotate(TenantState.Tenant whose) {
    return as(admin, "POST", "/api/console/keys/" + whose.keyId() + "/rotate").body("{}").send();
  }

  private EdgeClient.Call suspend() {
    return as(operator, "PUT", "/api/cp/tenants/" + tenant.slug() + "/status")
        .body("{\"status\":\"suspended\"}");
  }

  private EdgeClient.Call as(String cookie, String method, String path) {
    return client
        .call(method, path)
        .host(HOST)
        .header("Cookie", cookie)
        .header("x-queen-act-cluster", own.slug());
  }

  private static EdgeClient.Response signIn(EdgeClient door, String email, String password) {
    return door.post("/auth/login")
        .host(HOST)
        .body(Json.object().put("email", email).put("password", password).toString())
        .send();
  }
}
