package dev.queencell.platform.token;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.ObjectNode;

class SignedTokenTest {
  private static final ObjectNode CLAIMS = Json.object().put("sub", "ann");
  private static final SecretKeySpec SECRET =
      new SecretKeySpec("short".getBytes(StandardCharsets.UTF_8), "any");

  @ParameterizedTest
  @ValueSource(strings = {"HS256", "HS384", "HS512"})
  void aSecretSignsAndVerifies(String algorithm) {
    var token = SignedToken.read(SignedToken.sign(algorithm, SECRET, CLAIMS)).orElseThrow();
    assertEquals(algorithm, token.algorithm());
    assertNull(token.keyId());
    assertEquals(Optional.of(CLAIMS), token.claims(SECRET));
    assertEquals(Optional.empty(), token.claims(new SecretKeySpec(new byte[] {1}, "any")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"RS256", "RS384", "RS512", "EdDSA"})
  void aPairSignsAndVerifies(String algorithm) throws GeneralSecurityException {
    var kind = algorithm.equals("EdDSA") ? "Ed25519" : "RSA";
    var generator = KeyPairGenerator.getInstance(kind);
    if (kind.equals("RSA")) {
      // The default, 3,072 bits, takes seconds.
      generator.initialize(2048);
    }
    var pair = generator.generateKeyPair();
    var token =
        SignedToken.read(SignedToken.sign(algorithm, pair.getPrivate(), CLAIMS)).orElseThrow();
    assertEquals(Optional.of(CLAIMS), token.claims(pair.getPublic()));
    assertEquals(Optional.empty(), token.claims(SECRET));
  }

  @Test
  void whatWasChangedOrIsNoTokenShowsNoClaims() {
    var good = SignedToken.sign("HS256", SECRET, CLAIMS);
    var parts = good.split("\\.", -1);
    var admin = base64("{\"sub\":\"root\"}");
    for (var bad :
        List.of(
            parts[0] + "." + admin + "." + parts[2],
            parts[0] + "." + parts[1] + ".",
            base64("{\"alg\":\"none\"}") + "." + parts[1] + ".",
            base64("{\"alg\":\"HS999\"}") + "." + parts[1] + "." + parts[2])) {
      assertTrue(SignedToken.read(bad).orElseThrow().claims(SECRET).isEmpty(), bad);
    }
    for (var none :
        List.of(
            "",
            "a.b",
            good + ".x",
            base64("{\"alg\":\"HS256\",\"crit\":[\"x\"]}") + "." + parts[1] + "." + parts[2],
            "*." + parts[1] + "." + parts[2],
            base64("[]") + "." + parts[1] + "." + parts[2],
            base64("{}") + "." + parts[1] + "." + parts[2],
            base64("{\"alg\":7}") + "." + parts[1] + "." + parts[2])) {
      assertFalse(SignedToken.read(none).isPresent(), none);
    }
  }

  private static String base64(String text) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }
}
