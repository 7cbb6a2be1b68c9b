package dev.queencell.platform.token;

import dev.queencell.platform.Json;
import java.security.Key;
import java.util.Optional;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.lang.JoseException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.node.ObjectNode;

/**
 * A JSON Web Token in its compact form (RFC 7515, RFC 7519). The caller reads the header first and
 * chooses the key by it; the claims are accessible only if the signature is valid. Not thread-safe.
 *
 * @param algorithm what the token says it was signed with; use only a name that you expect
 * @param keyId which of the signer's keys it was signed with; null when it does not say
 */
public record SignedToken(JsonWebSignature signed, String algorithm, String keyId) {
  /** Reads the header; nothing when it has not the form of one, or no algorithm. */
  public static Optional<SignedToken> read(String token) {
    var signed = signature();
    try {
      signed.setCompactSerialization(token);
      return Optional.ofNullable(signed.getAlgorithmHeaderValue())
          // An extension that must be understood is none that is understood here.
          .filter(_ -> signed.getObjectHeader("crit") == null)
          .map(algorithm -> new SignedToken(signed, algorithm, signed.getKeyIdHeaderValue()));
    } catch (JoseException | ClassCastException e) {
      return Optional.empty();
    }
  }

  /** Makes a token. */
  public static String sign(String algorithm, Key key, ObjectNode claims) {
    var signed = signature();
    signed.setAlgorithmHeaderValue(algorithm);
    signed.setHeader("typ", "JWT");
    signed.setPayloadBytes(Json.bytes(claims));
    signed.setKey(key);
    try {
      return signed.getCompactSerialization();
    } catch (JoseException e) {
      throw new IllegalStateException("the key does not sign with " + algorithm, e);
    }
  }

  /**
   * The claims; nothing when the signature is not good, or when they are no JSON object.
   *
   * @param key a secret or a public key, as the algorithm needs it
   */
  public Optional<ObjectNode> claims(Key key) {
    signed.setKey(key);
    try {
      return Json.mapper().readTree(signed.getPayloadBytes()) instanceof ObjectNode claims
          ? Optional.of(claims)
          : Optional.empty();
    } catch (JoseException | JacksonException | ClassCastException e) {
      return Optional.empty();
    }
  }

  /** Queen MQ takes an operator's key of any length. */
  private static JsonWebSignature signature() {
    var signed = new JsonWebSignature();
    signed.setDoKeyValidation(false);
    return signed;
  }
}
