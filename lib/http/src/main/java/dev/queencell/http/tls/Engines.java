package dev.queencell.http.tls;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.conscrypt.Conscrypt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the TLS engines for one certificate, with BoringSSL (through Conscrypt) or with the JDK.
 * BoringSSL is used if it is preferred, loads, and completes a handshake with that certificate.
 * Thread-safe.
 */
final class Engines {
  private static final Logger LOG = LoggerFactory.getLogger(Engines.class);

  /** Cipher suites without forward secrecy, authentication or encryption, or with a weak hash. */
  private static final Pattern WEAK_SUITE =
      Pattern.compile("_(MD5|SHA|SHA1)$|^TLS_RSA_|^SSL_|_NULL_|_anon_");

  /** BoringSSL's defaults lack P-521, which the JDK accepts. */
  private static final String[] NATIVE_GROUPS = {"x25519", "secp256r1", "secp384r1", "secp521r1"};

  private static final int TRIAL_ROUND_TRIPS = 3;

  /** Null for the JDK's engines. */
  final NativeBuffers nativeBuffers;

  private final SSLContext context;
  private final SSLParameters parameters = new SSLParameters();

  private Engines(SSLContext context, SingleCertificate certificate, NativeBuffers nativeBuffers)
      throws GeneralSecurityException {
    this.context = context;
    this.nativeBuffers = nativeBuffers;
    context.init(new KeyManager[] {certificate}, new TrustManager[] {certificate}, null);
    parameters.setCipherSuites(
        Arrays.stream(context.getServerSocketFactory().getDefaultCipherSuites())
            .filter(WEAK_SUITE.asPredicate().negate())
            .toArray(String[]::new));
    parameters.setProtocols(new String[] {"TLSv1.3", "TLSv1.2"});
    parameters.setUseCipherSuitesOrder(true);
    parameters.setNamedGroups(nativeBuffers == null ? null : NATIVE_GROUPS);
  }

  /**
   * Chooses the library, and logs why BoringSSL can't be used.
   *
   * @throws GeneralSecurityException when neither library can use the identity
   */
  static Engines of(Identity identity, boolean prefersNative) throws GeneralSecurityException {
    Throwable obstacle = null;
    if (prefersNative) {
      try {
        return boringSsl(identity);
      } catch (GeneralSecurityException | SSLException | RuntimeException | LinkageError e) {
        obstacle = e;
      }
    }
    identity.requirePair();
    if (obstacle != null) {
      LOG.warn(
          "TLS uses the JDK, which is slower: BoringSSL does not load, or does not support the certificate ({})",
          obstacle.toString());
    }
    return new Engines(
        SSLContext.getInstance("TLS"),
        new SingleCertificate(identity.chain(), identity.key()),
        null);
  }

  private static Engines boringSsl(Identity identity)
      throws GeneralSecurityException, SSLException {
    var provider = Conscrypt.newProvider();
    var key =
        KeyFactory.getInstance(identity.key().getAlgorithm(), provider)
            .generatePrivate(new PKCS8EncodedKeySpec(identity.key().getEncoded()));
    var engines =
        new Engines(
            SSLContext.getInstance("TLS", provider),
            new SingleCertificate(identity.chain(), key),
            new NativeBuffers());
    engines.requireHandshake();
    return engines;
  }

  /** Runs a handshake in memory, between a client and a server of this library. */
  private void requireHandshake() throws SSLException {
    var client = create(true);
    var server = create(false);
    for (int i = 0; i < TRIAL_ROUND_TRIPS; i++) {
      transfer(client, server);
      transfer(server, client);
    }
    if (server.getSession().getLocalCertificates() == null) {
      throw new SSLException("a trial handshake did not complete");
    }
  }

  private static void transfer(SSLEngine from, SSLEngine to) throws SSLException {
    var records = ByteBuffer.allocate(from.getSession().getPacketBufferSize());
    var plaintext = ByteBuffer.allocate(records.capacity());
    from.wrap(ByteBuffer.allocate(0), records);
    records.flip();
    int consumed;
    do {
      consumed = to.unwrap(records, plaintext).bytesConsumed();
    } while (consumed > 0);
  }

  String library() {
    return nativeBuffers == null ? "JDK" : "BoringSSL";
  }

  SSLEngine create(boolean isClient) {
    var engine = context.createSSLEngine();
    engine.setUseClientMode(isClient);
    engine.setSSLParameters(parameters);
    if (nativeBuffers != null) {
      Conscrypt.setBufferAllocator(engine, nativeBuffers);
      Conscrypt.setUseSessionTickets(engine, true);
    }
    return engine;
  }
}
