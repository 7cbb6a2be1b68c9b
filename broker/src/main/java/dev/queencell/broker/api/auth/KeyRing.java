package dev.queencell.broker.api.auth;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.token.Pem;
import java.nio.charset.StandardCharsets;
import java.security.Key;
import java.security.KeyException;
import java.security.PublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.util.function.LongSupplier;
import javax.crypto.spec.SecretKeySpec;

/**
 * The keys with which the broker verifies JWT signatures, selected by the token's algorithm. An
 * HMAC secret is never used as a public key, nor the other way round. Thread-safe.
 */
final class KeyRing implements AutoCloseable {
  private final Key secret;
  private final boolean pem;
  private final PublicKey rsa;
  private final PublicKey ed25519;
  private final Jwks jwks;

  /**
   * @throws IllegalStateException when no key can verify a token of the configured algorithm
   */
  KeyRing(AuthConfig config, LongSupplier nanoTime) {
    secret =
        config.secret() == null
            ? null
            : new SecretKeySpec(config.secret().getBytes(StandardCharsets.UTF_8), "Hmac");
    pem = config.publicKeyPem() != null;
    var configured = pem ? publicKey(config) : null;
    rsa = configured instanceof RSAPublicKey ? configured : null;
    ed25519 = configured instanceof EdECPublicKey ? configured : null;
    requireUsable(config);
    jwks =
        pem || config.jwksUrl() == null
            ? null
            : new Jwks(config.jwksUrl(), config.jwksTimeout(), config.jwksRefresh(), nanoTime);
  }

  private static PublicKey publicKey(AuthConfig config) {
    try {
      return Algorithms.isHmac(config.algorithm())
          ? null
          : new Pem(config.publicKeyPem()).publicKey();
    } catch (KeyException e) {
      throw new IllegalStateException("JWT_PUBLIC_KEY is no usable key: " + e.getMessage(), e);
    }
  }

  private void requireUsable(AuthConfig config) {
    boolean published = !pem && config.jwksUrl() != null;
    var algorithm = config.algorithm();
    boolean usable;
    String wanted;
    if (algorithm.equals(Algorithms.AUTO)) {
      usable = secret != null || rsa != null || ed25519 != null || published;
      wanted = "JWT_SECRET, JWT_PUBLIC_KEY or JWT_JWKS_URL";
    } else if (Algorithms.isHmac(algorithm)) {
      usable = secret != null;
      wanted = "JWT_SECRET";
    } else {
      usable = (Algorithms.isRsa(algorithm) ? rsa : ed25519) != null || published;
      wanted = "JWT_PUBLIC_KEY (a PUBLIC KEY in PEM for that algorithm) or JWT_JWKS_URL";
    }
    if (!usable) {
      throw new IllegalStateException(
          "JWT_ENABLED is true and JWT_ALGORITHM is %s, but there is no usable key; it takes %s"
              .formatted(algorithm, wanted));
    }
  }

  /**
   * The key that verifies a token.
   *
   * @throws HttpProblem 500 without a key of the kind, 401 for a key id that is not published
   */
  Key find(String algorithm, String keyId) {
    if (Algorithms.isHmac(algorithm)) {
      if (secret == null) {
        throw new HttpProblem(500, "HS secret not configured", null);
      }
      return secret;
    }
    if (jwks != null) {
      var key = jwks.find(keyId, algorithm);
      if (key == null) {
        throw new HttpProblem(401, "Unknown key ID", null);
      }
      return key;
    }
    boolean wantsRsa = Algorithms.isRsa(algorithm);
    var key = wantsRsa ? rsa : ed25519;
    if (key == null) {
      throw new HttpProblem(
          500, wantsRsa ? "invalid RSA public key PEM" : "invalid Ed public key PEM", null);
    }
    return key;
  }

  /**
   * Whether {@link #find} would return the same key again without a fetch. Only published keys
   * change. Never blocks.
   */
  boolean isCurrent(Key key, String algorithm, String keyId) {
    return jwks == null
        || Algorithms.isHmac(algorithm)
        || key.equals(jwks.findCached(keyId, algorithm));
  }

  @Override
  public void close() {
    if (jwks != null) {
      jwks.close();
    }
  }
}
