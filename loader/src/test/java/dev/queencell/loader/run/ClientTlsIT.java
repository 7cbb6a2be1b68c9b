package dev.queencell.loader.run;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.apache.hc.core5.ssl.SSLContexts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the load generator's TLS client against the JDK's server, with certificates from {@code
 * openssl}.
 */
class ClientTlsIT {
  private static final String CERTIFICATES =
      """
      new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
      $new -subj /CN=other -keyout other-key -out other
      $new -subj /CN=authority -keyout ca-key -out ca
      $new -subj /CN=cell.example -CA ca -CAkey ca-key -keyout key -out cert
      openssl pkcs12 -export -inkey key -in cert -name test -passout pass:test -out store
      """;

  private static final List<Integer> BODY_SIZES =
      List.of(1, 2_047, 2_048, 2_049, 9_000, 16_384, 16_385, 1 << 20, 1);

  /** A resumed session keeps the creation time of its full handshake. */
  private final Set<Long> fullHandshakes = ConcurrentHashMap.newKeySet();

  @TempDir private Path folder;
  private ServerSocket listener;

  @BeforeEach
  void listen() throws Exception {
    assertEquals(
        0,
        new ProcessBuilder("sh", "-ec", CERTIFICATES).directory(folder.toFile()).start().waitFor());
    var password = "test".toCharArray();
    var store = KeyStore.getInstance(folder.resolve("store").toFile(), password);
    var context = SSLContexts.custom().loadKeyMaterial(store, password).build();
    listener =
        context.getServerSocketFactory().createServerSocket(0, 0, InetAddress.getLoopbackAddress());
  }

  @AfterEach
  void close() throws IOException {
    listener.close();
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 3"})
  void sessionsAreResumedOnlyWhenAsked(boolean resumes, int expected) throws IOException {
    var tls = trusting("ca", resumes);
    for (int i = 0; i < 3; i++) {
      connect(tls, "cell.example");
    }
    assertEquals(expected, fullHandshakes.size());
  }

  @Test
  void onlyTheServersOwnCertificateIsAcceptedUnderAnotherName() throws IOException {
    connect(trusting("cert", false), "other.example");
    assertThrows(SSLException.class, () -> connect(trusting("ca", false), "other.example"));
  }

  @Test
  void aCertificateOfAnUntrustedAuthorityIsRejected() {
    assertThrows(SSLException.class, () -> connect(trusting("other", false), "cell.example"));
    assertThrows(SSLException.class, () -> connect(new ClientTls(null, false), "cell.example"));
  }

  @Timeout(60)
  @ParameterizedTest
  @CsvSource({"TLSv1.3, false", "TLSv1.2, false", "TLSv1.3, true", "TLSv1.2, true"})
  void bodiesOfAnySizeArriveWholeWithEitherProvider(String protocol, boolean usesJdk)
      throws Exception {
    ((SSLServerSocket) listener).setEnabledProtocols(new String[] {protocol});
    Thread.startVirtualThread(this::echoBodies);
    try (var tcp = SocketChannel.open(listener.getLocalSocketAddress()).socket();
        var socket =
            usesJdk ? jdkHandshake(tcp) : trusting("ca", false).handshake(tcp, "cell.example", 1)) {
      for (int size : BODY_SIZES) {
        var body = new byte[size];
        new Random(size).nextBytes(body);
        socket.getOutputStream().write(body);
        assertArrayEquals(body, socket.getInputStream().readNBytes(size));
      }
      assertEquals(-1, socket.getInputStream().read());
    }
  }

  private static SSLSocket jdkHandshake(Socket tcp) throws Exception {
    var engine = SSLContexts.custom().loadTrustMaterial((_, _) -> true).build().createSSLEngine();
    engine.setUseClientMode(true);
    var socket = new EngineSocket(engine, tcp);
    socket.startHandshake();
    return socket;
  }

  private void echoBodies() {
    try (var socket = listener.accept()) {
      for (int size : BODY_SIZES) {
        socket.getOutputStream().write(socket.getInputStream().readNBytes(size));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ClientTls trusting(String file, boolean resumes) throws IOException {
    return new ClientTls(folder.resolve(file).toString(), resumes);
  }

  private void connect(ClientTls tls, String name) throws IOException {
    Thread.startVirtualThread(this::serveOne);
    try (var tcp = new Socket(listener.getInetAddress(), listener.getLocalPort())) {
      assertEquals(7, tls.handshake(tcp, name, tcp.getPort()).getInputStream().read());
    }
  }

  private void serveOne() {
    try (var socket = (SSLSocket) listener.accept()) {
      fullHandshakes.add(socket.getSession().getCreationTime());
      socket.getOutputStream().write(7);
    } catch (IOException e) {
      // The client has rejected the certificate, and its side of the test asserts that.
    }
  }
}
