package dev.queencell.platform.token;

import dev.queencell.platform.Json;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.util.Base64;
import java.util.Optional;
import javax.crypto.Mac;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.node.ObjectNode;

/**
 * A JSON Web Token in its compact form (RFC 7515, RFC 7519), signed with HS256 to HS512, RS256 to
 * RS512 (RFC 7518) or EdDSA over Ed25519 (RFC 8037). The caller reads the header first and chooses
 * the key by it; the claims are accessible only if the signature is valid. Immutable.
 */
public final class SignedToken {
  private final ObjectNode header;
  private final String signed;
  private final String claims;
  private final String signature;

  private SignedToken(ObjectNode header, String signed, String claims, String signature) {
    this.header = header;
    this.signed = signed;
    this.claims = claims;
    this.signature = signature;
  }

  /** Reads the header; nothing when it has not the form of one, or no algorithm. */
  public static Optional<SignedToken> read(String token) {
    var parts = token.split("\\.", -1);
    if (parts.length != 3) {
      return Optional.empty();
    }
    // An extension that must be understood is none that is understood here.
    return object(parts[0])
        .filter(header -> header.path("alg").isString() && !header.has("crit"))
        .map(header -> new SignedToken(header, parts[0] + "." + parts[1], parts[1], parts[2]));
  }

  /** Makes a token. */
  public static String sign(String algorithm, Key key, ObjectNode claims) {
    var header = Json.object().put("alg", algorithm).put("typ", "JWT");
    var signed = encode(Json.bytes(header)) + "." + encode(Json.bytes(claims));
    try {
      return signed + "." + encode(signature(algorithm, key, bytes(signed)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the key does not sign with " + algorithm, e);
    }
  }

  /** What the token says it was signed with. Only a name that the caller expects is to be used. */
  public String algorithm() {
    return header.get("alg").stringValue();
  }

  /** Which of the signer's keys it was signed with; null when it does not say. */
  public String keyId() {
    return header.path("kid").asStringOpt().orElse(null);
  }

  /**
   * The claims; nothing when the signature is not good, or when they are no JSON object.
   *
   * @param key a secret or a public key, as the algorithm needs it
   */
  public Optional<ObjectNode> claims(Key key) {
    try {
      var sent = Base64.getUrlDecoder().decode(signature);
      return verify(key, sent) ? object(claims) : Optional.empty();
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      // What has not even the form of a signature is none.
      return Optional.empty();
    }
  }

  private boolean verify(Key key, byte[] sent) throws GeneralSecurityException {
    if (!(key instanceof PublicKey publicKey)) {
      return MessageDigest.isEqual(signature(algorithm(), key, bytes(signed)), sent);
    }
    var verifier = Signature.getInstance(name(algorithm()));
    verifier.initVerify(publicKey);
    verifier.update(bytes(signed));
    return verifier.verify(sent);
  }

  private static byte[] signature(String algorithm, Key key, byte[] text)
      throws GeneralSecurityException {
    if (key instanceof PrivateKey privateKey) {
      var signer = Signature.getInstance(name(algorithm));
      signer.initSign(privateKey);
      signer.update(text);
      return signer.sign();
    }
    var mac = Mac.getInstance(name(algorithm));
    mac.init(key);
    return mac.doFinal(text);
  }

  /** The JDK's name of an algorithm. */
  private static String name(String algorithm) throws GeneralSecurityException {
    return switch (algorithm) {
      case "HS256", "HS384", "HS512" -> "HmacSHA" + algorithm.substring(2);
      case "RS256", "RS384", "RS512" -> "SHA" + algorithm.substring(2) + "withRSA";
      case "EdDSA" -> "Ed25519";
      default -> throw new GeneralSecurityException("no algorithm " + algorithm);
    };
  }

  private static Optional<ObjectNode> object(String part) {
    try {
      return Json.mapper().readTree(Base64.getUrlDecoder().decode(part)) instanceof ObjectNode node
          ? Optional.of(node)
          : Optional.empty();
    } catch (IllegalArgumentException | JacksonException e) {
      return Optional.empty();
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
