package dev.queencell.state.session;

import dev.queencell.platform.token.Pem;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.interfaces.EdECKey;
import java.security.interfaces.EdECPrivateKey;
import java.security.spec.NamedParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * The key for session tokens: a shared secret, which signs and verifies, or an Ed25519 key pair,
 * whose private key this process may lack.
 *
 * @param algorithm the name in a token's header
 * @param signer null if this process only verifies
 */
public record SigningKey(String algorithm, Key signer, Key verifier) {
  private static final int SECRET_BYTES_MIN = 32;

  /**
   * HS256 under a shared secret.
   *
   * @throws IllegalArgumentException if the secret is too short
   */
  public static SigningKey ofSecret(String secret) {
    var bytes = secret.getBytes(StandardCharsets.UTF_8);
    if (bytes.length < SECRET_BYTES_MIN) {
      throw new IllegalArgumentException(
          "it has %d bytes; it takes at least %d bytes".formatted(bytes.length, SECRET_BYTES_MIN));
    }
    var key = new SecretKeySpec(bytes, "HmacSHA256");
    return new SigningKey("HS256", key, key);
  }

  /**
   * Ed25519 with the private key in PEM (PKCS #8).
   *
   * @throws IllegalArgumentException if the text is not such a key
   */
  public static SigningKey ofPrivatePem(String pem) {
    var key = ed25519("private", new Pem(pem)::privateKey);
    return new SigningKey("EdDSA", key, publicOf(key));
  }

  /**
   * Ed25519 with the public key in PEM: verifies only.
   *
   * @throws IllegalArgumentException if the text is not such a key
   */
  public static SigningKey ofPublicPem(String pem) {
    return new SigningKey("EdDSA", null, ed25519("public", new Pem(pem)::publicKey));
  }

  private interface Reading {
    Key key() throws GeneralSecurityException;
  }

  private static Key ed25519(String half, Reading reading) {
    var refusal = "it is not an Ed25519 %s key in PEM format".formatted(half);
    try {
      var key = reading.key();
      if (key instanceof EdECKey edwards && edwards.getParams().getName().equals("Ed25519")) {
        return key;
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException(refusal, e);
    }
    throw new IllegalArgumentException(refusal);
  }

  /**
   * Derives the public key, by generating a pair with the private key's bytes as its random seed.
   */
  private static PublicKey publicOf(Key key) {
    var seed = ((EdECPrivateKey) key).getBytes().orElseThrow();
    try {
      var generator = KeyPairGenerator.getInstance("Ed25519");
      generator.initialize(
          NamedParameterSpec.ED25519,
          new SecureRandom() {
            private static final long serialVersionUID = 1;

            @Override
            public void nextBytes(byte[] bytes) {
              System.arraycopy(seed, 0, bytes, 0, bytes.length);
            }
          });
      return generator.generateKeyPair().getPublic();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java runtime has Ed25519", e);
    }
  }

  @Override
  public String toString() {
    return "SigningKey[" + algorithm + "]";
  }
}
