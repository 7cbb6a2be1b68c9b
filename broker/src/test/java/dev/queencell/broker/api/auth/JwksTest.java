package dev.queencell.broker.api.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests when a token issuer's public keys (JWKS) are fetched, and when the cached ones are used.
 */
class JwksTest {
  private static final KeyPair RSA = Tokens.pair("RSA");
  private static final KeyPair ED = Tokens.pair("Ed25519");

  private final AtomicInteger fetches = new AtomicInteger();
  private final AtomicLong nanoTime = new AtomicLong();
  private volatile byte[] document;
  private volatile int status = 200;
  private HttpServer publisher;
  private Jwks jwks;

  @BeforeEach
  void publish() throws IOException {
    publisher = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    publisher.createContext(
        "/keys",
        exchange -> {
          fetches.incrementAndGet();
          exchange.sendResponseHeaders(status, document.length);
          exchange.getResponseBody().write(document);
          exchange.close();
        });
    publisher.start();
    document(Tokens.jwk("r", RSA.getPublic()), Tokens.jwk("e", ED.getPublic()));
    jwks =
        new Jwks(
            "http://127.0.0.1:" + publisher.getAddress().getPort() + "/keys",
            Duration.ofSeconds(5),
            Duration.ofHours(1),
            nanoTime::get);
  }

  @AfterEach
  void end() {
    jwks.close();
    publisher.stop(0);
  }

  private void document(ObjectNode... keys) {
    var set = Json.object();
    var array = set.putArray("keys");
    for (var key : keys) {
      array.add(key);
    }
    document = Json.bytes(set);
  }

  private void pass(Duration time) {
    nanoTime.addAndGet(time.toNanos());
  }

  @Test
  void keysAreFoundByIdAndKindAndFetchedOnce() {
    assertEquals(RSA.getPublic(), jwks.find("r", "RS256"));
    assertEquals(ED.getPublic(), jwks.find("e", "EdDSA"));
    assertEquals(1, fetches.get());
    assertNull(jwks.find("r", "EdDSA"));
  }

  @Test
  void noIdTakesTheFirstKeyThatFits() {
    assertEquals(ED.getPublic(), jwks.find(null, "EdDSA"));
    assertEquals(RSA.getPublic(), jwks.find("", "RS512"));
  }

  @Test
  void anUnknownIdHasThemFetchedAgainButNotMoreOftenThanEveryFiveSeconds() {
    assertNotNull(jwks.find("r", "RS256"));
    var fresh = Tokens.pair("RSA");
    document(Tokens.jwk("new", fresh.getPublic()));
    assertNull(jwks.find("new", "RS256"));
    assertEquals(1, fetches.get());
    pass(Duration.ofSeconds(5));
    assertEquals(fresh.getPublic(), jwks.find("new", "RS256"));
    assertEquals(2, fetches.get());
    for (int i = 0; i < 10; i++) {
      assertNull(jwks.find("guess-" + i, "RS256"));
    }
    assertEquals(2, fetches.get());
  }

  @Test
  void oldKeysAreFetchedAnewAndARevokedOneIsGone() {
    assertNotNull(jwks.find("r", "RS256"));
    document(Tokens.jwk("e", ED.getPublic()));
    pass(Duration.ofMinutes(59));
    assertNotNull(jwks.find("r", "RS256"));
    pass(Duration.ofMinutes(2));
    assertNull(jwks.find("r", "RS256"));
    assertEquals(2, fetches.get());
  }

  @Test
  void aPublisherThatFailsLeavesTheKeysThatAreThere() {
    assertNotNull(jwks.find("r", "RS256"));
    status = 500;
    pass(Duration.ofHours(2));
    assertNotNull(jwks.find("r", "RS256"));
    document = "no json".getBytes(java.nio.charset.StandardCharsets.UTF_8);
    status = 200;
    pass(Duration.ofHours(2));
    assertNotNull(jwks.find("r", "RS256"));
    assertEquals(3, fetches.get());
  }

  @Test
  void keysForOtherPurposesAndKindsAreLeftOut() {
    var encrypts = Tokens.jwk("x", RSA.getPublic()).put("use", "enc");
    var curve = Json.object().put("kid", "c").put("kty", "EC").put("crv", "P-256");
    var pointless = Json.object().put("kid", "s").put("kty", "OKP").put("crv", "Ed25519");
    var exact = Tokens.jwk("a", RSA.getPublic()).put("alg", "RS512");
    document(encrypts, curve, pointless, exact);
    assertNull(jwks.find("x", "RS256"));
    assertNull(jwks.find("s", "EdDSA"));
    assertNull(jwks.find("a", "RS256"));
    assertNotNull(jwks.find("a", "RS512"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"x5c", "x5t", "x5u", "key_ops", "alg", "use", "d"})
  void aMemberThatIsNullCountsAsAbsent(String member) {
    document(Tokens.jwk("r", RSA.getPublic()).putNull(member));
    assertEquals(RSA.getPublic(), jwks.find("r", "RS256"));
  }

  @Test
  void aDamagedPartSpoilsOnlyTheKeyThatNeedsIt() {
    var withChain = Tokens.jwk("r", RSA.getPublic());
    withChain.putArray("x5c").add("no certificate");
    document(Tokens.jwk("damaged", RSA.getPublic()).put("n", 7), withChain);
    assertEquals(RSA.getPublic(), jwks.find("r", "RS256"));
    assertNull(jwks.find("damaged", "RS256"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "{\"keys\":null}", "[]", "<html>"})
  void aDocumentThatIsNoKeySetRevokesNoKey(String text) {
    assertNotNull(jwks.find("r", "RS256"));
    document = text.getBytes(StandardCharsets.UTF_8);
    pass(Duration.ofHours(2));
    assertNotNull(jwks.find("r", "RS256"));
    assertEquals(2, fetches.get());
  }

  @Test
  void aCachedTokenIsAdmittedWithoutAFetchUntilItsKeyIsDueOrRevoked() {
    var url = "http://127.0.0.1:" + publisher.getAddress().getPort() + "/keys";
    var config = Tokens.config("auto", null, null, url);
    var header = Json.object().put("alg", "EdDSA").put("kid", "e");
    var token = Tokens.signed(header, Json.object().put("role", "admin"), null, ED.getPrivate());
    try (var access = new AccessControl(config, InstantSource.system(), nanoTime::get)) {
      BooleanSupplier cached = () -> access.admitCached("GET", "/api/v1/pop", token, _ -> {});
      assertFalse(cached.getAsBoolean());
      assertEquals(0, fetches.get());
      access.admit("GET", "/api/v1/pop", token);
      assertTrue(cached.getAsBoolean());

      status = 500;
      pass(config.jwksRefresh());
      assertFalse(cached.getAsBoolean(), "a thread has to refresh the keys");
      assertEquals(1, fetches.get());
      access.admit("GET", "/api/v1/pop", token);
      assertTrue(cached.getAsBoolean(), "a failed fetch leaves the keys");

      status = 200;
      document(Tokens.jwk("r", RSA.getPublic()));
      pass(Duration.ofSeconds(5));
      assertThrows(HttpProblem.class, () -> access.admit("GET", "/api/v1/pop", token));
      assertFalse(cached.getAsBoolean(), "its key is revoked");
      assertEquals(3, fetches.get());
    }
  }

  @Test
  void aTokenOfAnUnknownKeyIsRefusedAsSuch() {
    var config =
        Tokens.config(
            "auto", null, null, "http://127.0.0.1:" + publisher.getAddress().getPort() + "/keys");
    try (var access = new AccessControl(config)) {
      var header = Json.object().put("alg", "EdDSA").put("kid", "e");
      var claims = Json.object().put("sub", "ann").put("role", "admin");
      var token = Tokens.signed(header, claims, null, ED.getPrivate());
      assertEquals("ann", access.admit("GET", "/api/v1/pop", "bearer " + token));
      assertEquals("ann", access.admit("GET", "/api/v1/pop", token));
      var unknown = Tokens.signed(header.put("kid", "?"), claims, null, ED.getPrivate());
      var problem =
          assertThrows(
              HttpProblem.class, () -> access.admit("GET", "/api/v1/pop", "Bearer " + unknown));
      assertEquals("401 Unknown key ID", problem.status() + " " + problem.getMessage());
    }
  }

  @Test
  @Timeout(60)
  void aPublisherThatStopsInsideItsResponseIsGivenUp() {
    publisher.createContext(
        "/stalls",
        exchange -> {
          exchange.sendResponseHeaders(200, document.length);
          exchange.getResponseBody().write(document, 0, 1);
          exchange.getResponseBody().flush();
        });
    var url = "http://127.0.0.1:" + publisher.getAddress().getPort() + "/stalls";
    try (var stalled = new Jwks(url, Duration.ofMillis(500), Duration.ofHours(1), nanoTime::get)) {
      assertNull(stalled.find("r", "RS256"));
    }
  }
}
