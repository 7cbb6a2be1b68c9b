package dev.queencell.http.tls;

import dev.queencell.platform.Housekeeping;
import dev.queencell.platform.process.ServerHeapPlan;
import dev.queencell.platform.token.Pem;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.ServerConnector;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS configuration of a server, from a certificate and a key in two PEM files. The files are
 * polled every second, since a renewal may swap symbolic links or whole folders. New connections
 * get a renewed certificate, and open ones continue. While the files are unusable, for example when
 * only one has been replaced, the last good pair stays in use. Each certificate's expiry is logged,
 * with a daily warning once its renewal is overdue.
 *
 * <p>Thread-safe.
 */
public final class Tls implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Tls.class);
  private static final int FILE_BYTES_MAX = 64 * 1024;
  private static final long POLL_MS = 1_000;
  private static final Duration WARNING_AHEAD_MAX = Duration.ofDays(14);

  /** Automatic renewal usually starts with a third of the lifetime left. */
  private static final int WARNING_LIFETIME_PARTS = 4;

  /** A connection's socket, and both ends of the pipe that Conscrypt opens for each engine. */
  private static final int NATIVE_DESCRIPTORS = 3;

  private final Path certificate;
  private final Path key;
  private final boolean prefersNative;
  private final Handshakes handshakes = new Handshakes();
  private final Housekeeping renewal = new Housekeeping("tls-renewal");
  private List<Pem> inUse;
  private volatile Engines engines;
  private volatile Instant notBefore;
  private volatile Instant notAfter;
  private Instant nextWarning;

  /**
   * Reads the files.
   *
   * @param prefersNative false for the JDK's TLS, even where BoringSSL could be used
   * @throws IllegalStateException when the files are unusable
   */
  public Tls(Path certificate, Path key, boolean prefersNative) {
    this.prefersNative = prefersNative;
    this.certificate = certificate;
    this.key = key;
    try {
      use(List.of(text(certificate), text(key)));
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new IllegalStateException(problem(e), e);
    }
    handshakes.start();
    renewal.every("renew the TLS certificate", POLL_MS, POLL_MS, this::renew);
  }

  /** The start of the current certificate's validity. */
  public Instant notBefore() {
    return notBefore;
  }

  /** The expiry of the current certificate. */
  public Instant notAfter() {
    return notAfter;
  }

  /** The library that serves new connections: BoringSSL or JDK. */
  public String library() {
    return engines.library();
  }

  /** Lowers a limit on connections, with a warning, if BoringSSL lacks file descriptors for it. */
  public int openableConnections(int wanted) {
    long openable = ServerHeapPlan.edgeDescriptors() / NATIVE_DESCRIPTORS;
    if (engines.nativeBuffers == null || wanted <= openable) {
      return wanted;
    }
    LOG.warn(
        "the file descriptors allow only {} of {} TLS connections; raise ulimit -Hn for more",
        openable,
        wanted);
    return (int) openable;
  }

  /** The connections whose handshake waits for its turn. */
  public int handshakesWaiting() {
    return handshakes.waiting();
  }

  private void use(List<Pem> texts) throws GeneralSecurityException {
    var identity = new Identity(texts.getFirst().certificates(), texts.getLast().privateKey());
    engines = Engines.of(identity, prefersNative);
    inUse = texts;
    notBefore = identity.chain().getFirst().getNotBefore().toInstant();
    notAfter = identity.chain().getFirst().getNotAfter().toInstant();
    nextWarning = firstWarning(notBefore, notAfter);
    LOG.info("the TLS certificate in {} is valid until {}", certificate, notAfter);
    warnOfEnd();
  }

  /** When renewal is overdue: in the last quarter of the lifetime, and its last two weeks. */
  static Instant firstWarning(Instant notBefore, Instant notAfter) {
    var share = Duration.between(notBefore, notAfter).dividedBy(WARNING_LIFETIME_PARTS);
    return notAfter.minus(share.compareTo(WARNING_AHEAD_MAX) < 0 ? share : WARNING_AHEAD_MAX);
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
    var next = connector.getDefaultConnectionFactory();
    connector.addFirstConnectionFactory(
        new AbstractConnectionFactory("SSL") {
          @Override
          public Connection newConnection(Connector of, EndPoint socket) {
            // TLS takes two buffers for each read, so it uses the server's pool.
            var pool = of.getServer().getByteBufferPool();
            var tls = new TlsConnection(pool, of.getExecutor(), socket, engines, handshakes);
            tls.getSslEndPoint().setConnection(next.newConnection(of, tls.getSslEndPoint()));
            return configure(tls, of, socket);
          }
        });
  }

  /** The client's side of a connection to a listener with this certificate, for a warm-up. */
  public TlsConnection connect(ByteBufferPool pool, Executor executor, EndPoint socket) {
    return new TlsConnection(pool, executor, socket, engines, null);
  }

  private void renew() {
    warnOfEnd();
    try {
      var texts = List.of(text(certificate), text(key));
      if (!texts.equals(inUse)) {
        use(texts);
        LOG.info("TLS uses the renewed certificate in {}", certificate);
      }
    } catch (Exception e) {
      LOG.warn("{}; the previous certificate stays in use", problem(e));
    }
  }

  private String problem(Exception e) {
    return "can't use %s and %s for TLS: %s"
        .formatted(certificate, key, e instanceof FileSystemException ? e : e.getMessage());
  }

  private static Pem text(Path file) throws IOException {
    if (Files.size(file) > FILE_BYTES_MAX) {
      throw new IOException("%s is larger than %d bytes".formatted(file, FILE_BYTES_MAX));
    }
    return Pem.read(file);
  }

  @Override
  public void close() {
    renewal.close();
    handshakes.close();
  }
}
