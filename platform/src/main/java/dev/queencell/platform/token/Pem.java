package dev.queencell.platform.token;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.Optional;

/**
 * Reads keys from PEM texts (RFC 7468). Line breaks may be the two characters {@code \n}, as they
 * are where an environment variable can't hold others; the lines around the key may be missing.
 */
public final class Pem {
  private Pem() {}

  /**
   * A {@code PUBLIC KEY}; nothing when it is no such key.
   *
   * @param kind {@code RSA} or {@code Ed25519}
   */
  public static Optional<PublicKey> publicKey(String pem, String kind) {
    try {
      var encoded = new X509EncodedKeySpec(bytes(pem, "PUBLIC KEY"));
      return Optional.of(KeyFactory.getInstance(kind).generatePublic(encoded));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** A {@code PRIVATE KEY}, in the same way. */
  public static Optional<PrivateKey> privateKey(String pem, String kind) {
    try {
      var encoded = new PKCS8EncodedKeySpec(bytes(pem, "PRIVATE KEY"));
      return Optional.of(KeyFactory.getInstance(kind).generatePrivate(encoded));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static byte[] bytes(String pem, String label) {
    var first = "-----BEGIN " + label + "-----";
    int begins = pem.indexOf(first);
    var rest = begins < 0 ? pem : pem.substring(begins + first.length());
    int ends = rest.indexOf("-----END " + label + "-----");
    var base64 = ends < 0 ? rest : rest.substring(0, ends);
    return Base64.getDecoder().decode(base64.replaceAll("(\\\\n|\\s)+", ""));
  }
}
