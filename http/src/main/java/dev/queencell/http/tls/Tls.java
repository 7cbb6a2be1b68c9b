package dev.queencell.http.tls;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS of a listener, from two PEM files. The files are read every second, since a renewal may swap
 * links or whole folders. New connections get a renewed certificate, and open ones go on. While the
 * files are unusable, for example between the writing of the two, the last good pair stays. The log
 * tells the end of each certificate, and warns daily from two weeks before that end.
 *
 * <p>Thread-safe.
 */
public final class Tls implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Tls.class);
  private static final int FILE_BYTES_MAX = 64 * 1024;
  private static final Duration WARNING_AHEAD = Duration.ofDays(14);

  private final Path certificate;
  private final Path key;
  private final SslContextFactory.Server context = new SslContextFactory.Server();
  private final ScheduledExecutorService renewal =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("tls-renewal").factory());
  private List<String> inUse;
  private volatile Instant notAfter;
  private Instant nextWarning;

  /**
   * Reads the files.
   *
   * @throws IllegalStateException when they are unusable
   */
  public Tls(Path certificate, Path key) {
    this.certificate = certificate;
    this.key = key;
    try {
      inUse = List.of(text(certificate), text(key));
      var store = PemIdentity.read(inUse.getFirst(), inUse.getLast());
      context.setKeyStore(store);
      context.setKeyStorePassword("");
      noteEnd(store);
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new IllegalStateException(problem(e), e);
    }
    var _ = renewal.scheduleWithFixedDelay(this::renew, 1, 1, TimeUnit.SECONDS);
  }

  /** The end of the certificate in use. */
  public Instant notAfter() {
    return notAfter;
  }

  private void noteEnd(KeyStore store) throws GeneralSecurityException {
    var own = (X509Certificate) store.getCertificate(store.aliases().nextElement());
    notAfter = own.getNotAfter().toInstant();
    nextWarning = notAfter.minus(WARNING_AHEAD);
    LOG.info("the TLS certificate in {} is valid until {}", certificate, notAfter);
    warnOfEnd();
  }

  private void warnOfEnd() {
    var now = Instant.now();
    if (now.isBefore(nextWarning)) {
      return;
    }
    nextWarning = now.plus(Duration.ofDays(1));
    if (now.isBefore(notAfter)) {
      nextWarning = nextWarning.isBefore(notAfter) ? nextWarning : notAfter;
      LOG.warn("the TLS certificate in {} expires at {}; renew it", certificate, notAfter);
    } else {
      LOG.warn("the TLS certificate in {} expired at {}; clients refuse it", certificate, notAfter);
    }
  }

  /** Puts TLS before the HTTP of a listener. */
  public void secure(ServerConnector connector, HttpConfiguration http) {
    // The Host header names a cluster, and need not be a name of the certificate.
    http.addCustomizer(new SecureRequestCustomizer(false));
    connector.addFirstConnectionFactory(
        new SslConnectionFactory(context, connector.getDefaultProtocol()) {
          // TLS takes two buffers for each read, so it uses the server's pool.
          @Override
          protected SslConnection newSslConnection(
              Connector of, EndPoint socket, SSLEngine engine) {
            var pool = of.getServer().getByteBufferPool();
            return new SslConnection(pool, of.getExecutor(), context, socket, engine, false, false);
          }
        });
  }

  private void renew() {
    warnOfEnd();
    try {
      var texts = List.of(text(certificate), text(key));
      if (!texts.equals(inUse)) {
        var store = PemIdentity.read(texts.getFirst(), texts.getLast());
        context.reload(renewed -> renewed.setKeyStore(store));
        inUse = texts;
        LOG.info("TLS uses the renewed certificate in {}", certificate);
        noteEnd(store);
      }
    } catch (Exception e) {
      LOG.warn("{}; the previous certificate stays in use", problem(e));
    }
  }

  private String problem(Exception e) {
    return "can't use %s and %s for TLS: %s".formatted(certificate, key, e.getMessage());
  }

  private static String text(Path file) throws IOException {
    try (var in = new FileInputStream(file.toFile())) {
      var bytes = in.readNBytes(FILE_BYTES_MAX);
      if (in.read() >= 0) {
        throw new IOException("%s is larger than %d bytes".formatted(file, FILE_BYTES_MAX));
      }
      // UTF-16 of PEM is ASCII with a zero byte beside each character.
      return new String(bytes, StandardCharsets.ISO_8859_1).replace("\0", "");
    }
  }

  @Override
  public void close() {
    renewal.shutdown();
  }
}
