package dev.queencell.state.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.platform.token.SignedToken;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.node.ObjectNode;

class SessionTokensTest {
  private static final SigningKey KEY = SigningKey.ofSecret("a-signing-secret-of-32-bytes-or-more");
  private static final UUID USER = new UUID(1, 1);
  private static final Instant NOW = Instant.ofEpochSecond(1_000);
  private static final Duration LIFE = Duration.ofHours(1);

  private final SessionTokens tokens = new SessionTokens(KEY, Optional.of("Cell"));

  /** The least that another holder of the key must put into a token. */
  private static ObjectNode claims() {
    return Json.object()
        .put("sub", USER.toString())
        .put("iss", "queencell")
        .put("jti", "j")
        .put("exp", 2_000);
  }

  private Optional<SessionTokens.Claims> verify(ObjectNode claims) {
    return tokens.verify(SignedToken.sign(KEY.algorithm(), KEY.signer(), claims), NOW);
  }

  @Test
  void aTokenEndsAtItsExpiry() {
    var token = tokens.mint(USER, NOW, LIFE, 0);
    assertTrue(tokens.verify(token, NOW.plus(LIFE).minusMillis(1)).isPresent());
    assertFalse(tokens.verify(token, NOW.plus(LIFE)).isPresent());
  }

  @Test
  void aTokensHeaderCantChooseAnotherAlgorithm() {
    assertFalse(tokens.verify(SignedToken.sign("HS512", KEY.signer(), claims()), NOW).isPresent());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          aud | "CELL"           | true
          aud | ["other","cell"] | true
          aud | []               | true
          aud | "other"          | false
          aud | ["other"]        | false
          iss | "other"          | false
          sub | "ann"            | false
          jti | ""               | false
          exp | "2000"           | false
          """)
  void aSignedTokenCountsOnlyWithUsableClaims(String name, String json, boolean counts) {
    assertEquals(counts, verify(claims().set(name, Json.mapper().readTree(json))).isPresent());
  }

  @Test
  void aTokenWithoutThePasswordsTimeCountsFromItsIssue() {
    assertEquals(900_000, verify(claims().put("iat", 900)).orElseThrow().passwordAtMs());
  }

  @ParameterizedTest
  @CsvSource({"first, second, first", "first, , first", "'', second, second"})
  void aDerivedTokenIsValidForNoMoreClustersThanItsParent(
      String ofParent, String wanted, String expected) {
    var parent = verify(claims().put("cluster", ofParent)).orElseThrow();
    var derived = tokens.derive(parent, NOW, LIFE, Optional.ofNullable(wanted));
    assertEquals(Optional.of(expected), tokens.verify(derived, NOW).orElseThrow().cluster());
  }

  @Test
  void aPublicKeyOnlyVerifiesAndIsPublishedUnlikeASecret() throws Exception {
    var pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    var verifier =
        new SessionTokens(new SigningKey("EdDSA", null, pair.getPublic()), Optional.empty());

    assertTrue(
        verifier.verify(SignedToken.sign("EdDSA", pair.getPrivate(), claims()), NOW).isPresent());
    assertFalse(verifier.canMint());
    assertEquals(1, verifier.keySet().get("keys").size());
    assertEquals(0, tokens.keySet().get("keys").size());
  }
}
