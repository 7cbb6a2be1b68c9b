package dev.queencell.proxy.egress;

import dev.queencell.platform.token.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The certificates that calls trust: the JDK's roots, the system's, and the operator's file. */
final class TrustRoots {
  private static final Logger LOG = LoggerFactory.getLogger(TrustRoots.class);

  /** Debian's and Alpine's bundle, Red Hat's, and SUSE's. */
  private static final List<String> SYSTEM_BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem");

  /** A session holds its server's certificates, and the JDK would keep 20,480 of them. */
  private static final int SESSIONS_MAX = 256;

  private TrustRoots() {}

  /**
   * @param file null for none
   * @throws IllegalStateException when the file has no readable certificate
   */
  static SSLSocketFactory sockets(Path file) {
    try {
      var roots = new ArrayList<Certificate>(ofJdk());
      roots.addAll(ofSystem());
      roots.addAll(file == null ? List.of() : Pem.read(file).certificates());
      var store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (int i = 0; i < roots.size(); i++) {
        store.setCertificateEntry("root" + i, roots.get(i));
      }
      var context = SSLContext.getInstance("TLS");
      context.init(null, trusting(store).getTrustManagers(), null);
      context.getClientSessionContext().setSessionCacheSize(SESSIONS_MAX);
      return context.getSocketFactory();
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException(
          "can't read the certificates for targets in %s: %s".formatted(file, e), e);
    }
  }

  private static List<Certificate> ofJdk() throws GeneralSecurityException {
    return List.of(((X509TrustManager) trusting(null).getTrustManagers()[0]).getAcceptedIssuers());
  }

  private static List<X509Certificate> ofSystem() {
    var bundle = SYSTEM_BUNDLES.stream().map(Path::of).filter(Files::isReadable).findFirst();
    try {
      return bundle.isEmpty() ? List.of() : Pem.read(bundle.get()).certificates();
    } catch (IOException | CertificateException e) {
      LOG.warn("calls of targets don't trust the system's certificates: {}", e.toString());
      return List.of();
    }
  }

  /** For null, the JDK's own store. */
  private static TrustManagerFactory trusting(KeyStore store) throws GeneralSecurityException {
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory;
  }
}
