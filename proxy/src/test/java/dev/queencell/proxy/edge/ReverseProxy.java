package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * A reverse proxy's process on loopback, with the configuration from the manual's page on the
 * network. Only ports, the certificate and files are the test's. What the page leaves out is as on
 * Debian, including systemd's soft limit on open files.
 */
final class ReverseProxy implements AutoCloseable {
  enum Program {
    CADDY,
    NGINX,
    HAPROXY
  }

  /** The host name in the manual's configurations. */
  static final String NAME = "q.example";

  /** The clients' address, which differs from that of the reverse proxy. */
  static final String CLIENT_ADDRESS = "127.0.0.2";

  private static final String MAKE_CERTIFICATE =
      """
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem \
      -out cert.pem -subj /CN=%s -addext subjectAltName=DNS:%<s && cat cert.pem key.pem >both.pem\
      """
          .formatted(NAME);

  private static final String CADDY =
      """
      {
        admin off
        auto_https off
        # Without HTTP/3, since a test holds the UDP port of the same number.
        servers {
          protocols h1 h2
        }
      }
      """;

  private static final String HAPROXY =
      """
      defaults
        mode http
        timeout connect 5s
        timeout client 50s
        timeout server 50s
      """;

  final int port = Ports.free();
  final EdgeClient client = new EdgeClient(this::connect);

  private final Path folder;
  private final SSLSocketFactory tls;
  private final Process process;

  /** Starts the program in front of a cell's proxy, and waits until it listens. */
  ReverseProxy(Program program, int cellPort, Path parent) throws Exception {
    folder = Files.createDirectory(parent.resolve(program.name()));
    assertEquals(0, start(MAKE_CERTIFICATE).waitFor());
    tls = trusting(folder.resolve("cert.pem"));
    var configuration = replaced(configuration(program), ":6711", ":" + cellPort);
    Files.writeString(folder.resolve("conf"), configuration);
    process = start("ulimit -Sn 1024 && exec " + command(program));
    Await.until(program + " listens", () -> !process.isAlive() || listens());
    assertTrue(process.isAlive(), Files.readString(folder.resolve("log")));
  }

  /** The value of a client's {@code Host} header. */
  String host() {
    return NAME + ":" + port;
  }

  private static String command(Program program) {
    return switch (program) {
      case CADDY -> "caddy run --adapter caddyfile --config conf";
      case NGINX -> "nginx -p \"$PWD\" -e stderr -c conf";
      case HAPROXY -> "haproxy -db -f conf";
    };
  }

  private String configuration(Program program) throws IOException {
    return switch (program) {
      case CADDY ->
          CADDY
              + replaced(
                  blocks("caddy").getFirst(),
                  NAME + " {",
                  "https://%s {\nbind 127.0.0.1\ntls cert.pem key.pem".formatted(host()));
      case NGINX -> nginxConfiguration();
      case HAPROXY ->
          HAPROXY
              + replaced(
                  blocks("haproxy").getFirst(),
                  ":443 ssl crt /etc/haproxy/q.example.pem",
                  "127.0.0.1:%d ssl crt both.pem".formatted(port));
    };
  }

  /** One worker, since each has its own limits. */
  private String nginxConfiguration() throws IOException {
    var limits = withinHardLimit(blocks("nginx").getFirst());
    var listen =
        "listen 127.0.0.1:%d ssl; ssl_certificate cert.pem; ssl_certificate_key key.pem"
            .formatted(port);
    var site = replaced(blocks("nginx").getLast(), "listen 8080", listen);
    return """
    daemon off; pid pid; user %s; worker_processes 1;
    %s
    http {
      access_log off; client_body_temp_path body; proxy_temp_path proxy;
      fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
      %s
    }
    """
        .formatted(System.getProperty("user.name"), limits, site);
  }

  /** Only root may raise the hard limit on open files, and not in every container. */
  private static String withinHardLimit(String block) {
    // The JVM has raised its soft limit to the hard one.
    var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    long most = system.getMaxFileDescriptorCount();
    return Pattern.compile("(?<=worker_rlimit_nofile )\\d+")
        .matcher(block)
        .replaceAll(limit -> Long.toString(Math.min(most, Long.parseLong(limit.group()))));
  }

  private static List<String> blocks(String language) throws IOException {
    return Pattern.compile("```" + language + "\n(.*?)```", Pattern.DOTALL)
        .matcher(Files.readString(Path.of("../docs/operators/going-public.md")))
        .results()
        .map(block -> block.group(1))
        .toList();
  }

  /** Fails if the page has changed, so that no program takes the page's own address. */
  private static String replaced(String block, String text, String replacement) {
    assertTrue(block.contains(text), () -> "no " + text + " in " + block);
    return block.replace(text, replacement);
  }

  private Process start(String script) throws IOException {
    var shell = new ProcessBuilder("bash", "-c", script).directory(folder.toFile());
    // Debian keeps two of the programs where only root's PATH looks.
    shell.environment().merge("PATH", ":/usr/sbin", String::concat);
    for (var name : List.of("XDG_CONFIG_HOME", "XDG_DATA_HOME")) {
      shell.environment().put(name, folder.toString());
    }
    return shell.redirectErrorStream(true).redirectOutput(folder.resolve("log").toFile()).start();
  }

  private static SSLSocketFactory trusting(Path certificate)
      throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    try (var in = Files.newInputStream(certificate)) {
      store.setCertificateEntry(
          NAME, CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    var context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context.getSocketFactory();
  }

  private Socket connect() throws IOException {
    var from = InetAddress.ofLiteral(CLIENT_ADDRESS);
    var plain = new Socket(InetAddress.getLoopbackAddress(), port, from, 0);
    plain.setTcpNoDelay(true);
    return tls.createSocket(plain, NAME, port, true);
  }

  private boolean listens() {
    try (var _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() {
    // Caddy would wait for the long polls of a failed test, and nginx's worker outlives its master.
    var workers = process.descendants().toList();
    process.destroyForcibly().onExit().join();
    workers.forEach(ProcessHandle::destroyForcibly);
  }
}
