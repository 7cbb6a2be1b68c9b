package dev.queencell.broker.api.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.FixtureEngine;
import dev.queencell.broker.GatesFixture;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiResponse;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the API's authentication and authorization by token. */
class AccessTest {
  private final FixtureEngine engine = new FixtureEngine();
  private ApiFixture api;

  @BeforeEach
  void start() {
    var auth = Tokens.config("HS256", Tokens.SECRET, null, null);
    api =
        new ApiFixture(
            engine,
            new GatesFixture(engine, null, GatesFixture.switches(), auth, PayloadCipher.NONE));
  }

  @AfterEach
  void end() {
    api.close();
  }

  private ApiResponse call(String method, String path, String token) {
    return api.withBearer(token).send(method, path, "{}");
  }

  @Test
  void withoutATokenNothingIsAskedOfTheEngine() {
    var response = call("POST", "/api/v1/push", null);
    assertEquals(401, response.status());
    assertEquals("{\"error\":\"Authentication required\"}", response.body());
    assertEquals("Bearer", response.header("WWW-Authenticate"));
    assertEquals(401, call("GET", "/api/v1/no/such/path", null).status());
    assertTrue(engine.asked.isEmpty());
  }

  @Test
  void aTokenWithoutAKnownRoleOpensNothing() {
    var token = Tokens.hs(Json.object().put("sub", "ann").put("role", "root"));
    var response = call("GET", "/api/v1/resources/queues", token);
    assertEquals(403, response.status());
    assertEquals("{\"error\":\"Insufficient permissions\"}", response.body());
  }

  @Test
  void publicPathsDoNotLookAtTheToken() {
    assertEquals(200, call("GET", "/health", "nonsense").status());
    assertEquals(200, call("GET", "/metrics/prometheus", null).status());
    assertEquals(204, call("OPTIONS", "/api/v1/push", null).status());
  }

  @Test
  void anEscapedPathIsNoWayAroundItsLevel() {
    var reader = Tokens.of("read-only");
    for (var path : List.of("/api/v1/%64lq", "/%61pi/v1/dlq", "/api/v1/resources/%71ueues/q")) {
      assertEquals(403, call("DELETE", path, reader).status(), path);
    }
    var writer = Tokens.of("read-write");
    for (var path : List.of("/api/v1/%64lq", "/api/v1/resources/%71ueues/q")) {
      assertEquals(404, call("DELETE", path, writer).status(), path);
    }
    assertTrue(engine.asked.isEmpty());
  }

  @Test
  void theSubjectIsStampedOnWhatIsPushedAndABodyCannotForgeIt() {
    var body =
        "{\"items\":[{\"queue\":\"q\",\"payload\":1,\"producerSub\":\"forged\"},"
            + "{\"queue\":\"q\",\"payload\":2}]}";
    var token = Tokens.hs(Json.object().put("sub", "änn").put("role", "write-only"));
    var response = api.with("Authorization", token).post("push", body);
    assertEquals(201, response.status());
    var pushed = engine.pushed.values().iterator().next();
    assertEquals(
        List.of("änn", "änn"), pushed.stream().map(PushItem::producer).map(p -> p.text()).toList());
  }

  @Test
  void aTokenOfNobodyStampsNothing() {
    var token = Tokens.hs(Json.object().put("role", "admin"));
    api.with("Authorization", "bEaReR  " + token)
        .post("push", "{\"items\":[{\"queue\":\"q\",\"payload\":1}]}");
    assertEquals(null, engine.pushed.values().iterator().next().getFirst().producer());
  }
}
