package dev.queencell.platform.token;

import dev.queencell.platform.Json;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Converts public keys from and to JSON Web Keys (RFC 7517): RSA (RFC 7518) and Ed25519 (RFC 8037).
 */
public final class Jwk {
  /** What an encoded Ed25519 key begins with (RFC 8410); its own 32 bytes follow. */
  private static final byte[] ED25519_HEAD = HexFormat.of().parseHex("302a300506032b6570032100");

  private Jwk() {}

  /**
   * The public key; nothing where it is of another kind.
   *
   * @throws GeneralSecurityException when it says to be such a key and is none
   */
  public static Optional<PublicKey> read(JsonNode jwk) throws GeneralSecurityException {
    if (jwk.path("kty").asString("").equals("RSA")) {
      var numbers =
          new RSAPublicKeySpec(
              new BigInteger(1, bytes(jwk, "n")), new BigInteger(1, bytes(jwk, "e")));
      return Optional.of(KeyFactory.getInstance("RSA").generatePublic(numbers));
    }
    if (jwk.path("crv").asString("").equals("Ed25519")) {
      var point = bytes(jwk, "x");
      var encoded = Arrays.copyOf(ED25519_HEAD, ED25519_HEAD.length + point.length);
      System.arraycopy(point, 0, encoded, ED25519_HEAD.length, point.length);
      return Optional.of(
          KeyFactory.getInstance("Ed25519").generatePublic(new X509EncodedKeySpec(encoded)));
    }
    return Optional.empty();
  }

  /** An Ed25519 key for verifying signatures. */
  public static ObjectNode ofEd25519(PublicKey key) {
    var encoded = key.getEncoded();
    var point = Arrays.copyOfRange(encoded, ED25519_HEAD.length, encoded.length);
    return Json.object()
        .put("kty", "OKP")
        .put("crv", "Ed25519")
        .put("alg", "EdDSA")
        .put("use", "sig")
        .put("x", Base64.getUrlEncoder().withoutPadding().encodeToString(point));
  }

  private static byte[] bytes(JsonNode jwk, String name) throws GeneralSecurityException {
    try {
      return Base64.getUrlDecoder().decode(jwk.path(name).asString(""));
    } catch (IllegalArgumentException e) {
      throw new GeneralSecurityException("its %s is not base64url".formatted(name), e);
    }
  }
}
