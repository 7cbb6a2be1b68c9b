package dev.queencell.http.tls;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.List;

/** A certificate chain and its private key. */
record Identity(List<X509Certificate> chain, PrivateKey key) {
  private static final String MISMATCH = "the private key does not belong to the first certificate";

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
}
