package dev.queencell.http.tls;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Reads a certificate chain and its private key from PEM texts. The key may be in PKCS #8, or in
 * the older forms for RSA and EC that several ACME clients write.
 */
record PemIdentity(List<X509Certificate> chain, PrivateKey key) {
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN (RSA |EC )?PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END");
  private static final Pattern CERTIFICATE =
      Pattern.compile("-----BEGIN CERTIFICATE-----([A-Za-z0-9+/=\\s]+)-----END");
  private static final String MISMATCH = "the private key does not belong to the first certificate";
  private static final int SEQUENCE = 0x30;
  private static final int OCTET_STRING = 0x04;
  private static final byte[] VERSION_0 = {0x02, 0x01, 0x00};

  /**
   * Parses the two files' texts. {@link #requirePair} checks that they belong together.
   *
   * @throws GeneralSecurityException saying which text is unusable
   */
  static PemIdentity read(String chainPem, String keyPem) throws GeneralSecurityException {
    var chain = new ArrayList<X509Certificate>();
    var factory = CertificateFactory.getInstance("X.509");
    for (var found = CERTIFICATE.matcher(chainPem); found.find(); ) {
      chain.add(
          (X509Certificate)
              factory.generateCertificate(
                  new ByteArrayInputStream(Base64.getMimeDecoder().decode(found.group(1)))));
    }
    if (chain.isEmpty()) {
      throw new GeneralSecurityException("the certificate file has no certificate in PEM");
    }
    return new PemIdentity(List.copyOf(chain), parseKey(keyPem, chain.getFirst().getPublicKey()));
  }

  private static PrivateKey parseKey(String pem, PublicKey certified)
      throws GeneralSecurityException {
    var found = KEY.matcher(pem);
    if (!found.find()) {
      throw new GeneralSecurityException(
          "the key file has no private key in PEM without a passphrase");
    }
    var bytes = Base64.getMimeDecoder().decode(found.group(2));
    // PKCS #8 is the older form behind the name of its algorithm (RFC 5208, section 5).
    var pkcs8 =
        found.group(1) == null
            ? bytes
            : der(SEQUENCE, VERSION_0, algorithm(certified), der(OCTET_STRING, bytes));
    try {
      return KeyFactory.getInstance(certified.getAlgorithm())
          .generatePrivate(new PKCS8EncodedKeySpec(pkcs8));

    } catch (GeneralSecurityException e) {
      throw new GeneralSecurityException(MISMATCH, e);
    }
  }

  /** Throws unless the private key is that of the first certificate. */
  void requirePair() throws GeneralSecurityException {
    try {
      signAndVerify(chain.getFirst().getPublicKey());
    } catch (GeneralSecurityException e) {
      throw new GeneralSecurityException(MISMATCH, e);
    }
  }

  private void signAndVerify(PublicKey certified) throws GeneralSecurityException {
    var signature =
        Signature.getInstance(
            switch (key.getAlgorithm()) {
              case "RSA" -> "SHA256withRSA";
              case "EC" -> "SHA256withECDSA";
              default -> key.getAlgorithm();
            });
    signature.initSign(key);
    signature.update(certified.getEncoded());
    var signed = signature.sign();
    signature.initVerify(certified);
    signature.update(certified.getEncoded());
    if (!signature.verify(signed)) {
      throw new GeneralSecurityException("the signature does not verify");
    }
  }

  /** The first element of a public key's encoding; it is shorter than 128 bytes. */
  private static byte[] algorithm(PublicKey key) {
    var encoded = key.getEncoded();
    int start = 2 + (encoded[1] < 0 ? encoded[1] & 0x7f : 0);
    return Arrays.copyOfRange(encoded, start, start + 2 + encoded[start + 1]);
  }

  /** One element in DER, of less than 64 KiB. */
  private static byte[] der(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    var out = new ByteArrayOutputStream();
    out.write(tag);
    if (length > 0xff) {
      out.write(0x82);
      out.write(length >> 8);
    } else if (length > 0x7f) {
      out.write(0x81);
    }
    out.write(length);
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }
}
