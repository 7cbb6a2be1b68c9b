package dev.queencell.cell.prepare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.LinkedHashSet;

/**
 * Replaces a JDK's trust store with the certificates of PEM bundles; {@code keytool} would need one
 * JVM for each certificate. {@code tools/lib/toolchain.sh} runs this source file before the first
 * build, so the class may use only the JDK.
 */
final class TrustStore {
  /** The well-known password of {@code cacerts}, which holds no secret. */
  private static final String PASSWORD = "changeit";

  private TrustStore() {}

  /** Takes the path of the trust store, and then those of the bundles. */
  public static void main(String[] args) throws IOException, GeneralSecurityException {
    var certificates = new LinkedHashSet<Certificate>();
    for (int i = 1; i < args.length; i++) {
      try (var bundle = Files.newInputStream(Path.of(args[i]))) {
        certificates.addAll(CertificateFactory.getInstance("X.509").generateCertificates(bundle));
      }
    }
    if (certificates.isEmpty()) {
      throw new GeneralSecurityException("the bundles hold no certificate");
    }
    // A JVM opens its trust store without a password. PKCS #12 would encrypt the certificates.
    var store = KeyStore.getInstance("JKS");
    store.load(null, null);
    for (var certificate : certificates) {
      store.setCertificateEntry("system-" + store.size(), certificate);
    }
    var draft = Path.of(args[0] + "." + ProcessHandle.current().pid());
    try (var out = Files.newOutputStream(draft)) {
      store.store(out, PASSWORD.toCharArray());
    }
    Files.move(draft, Path.of(args[0]), StandardCopyOption.ATOMIC_MOVE);
  }
}
