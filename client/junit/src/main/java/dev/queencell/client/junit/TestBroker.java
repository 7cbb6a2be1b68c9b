package dev.queencell.client.junit;

import dev.queencell.client.QueenTransport;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single broker that all tests of this JVM share: a child process that runs {@link BrokerHost},
 * and exits when this JVM does, even after a crash.
 *
 * @param process is held because its open standard input keeps the broker alive
 */
record TestBroker(Process process, URI url, QueenTransport transport) {
  private static final Logger LOG = LoggerFactory.getLogger(TestBroker.class);
  private static final String HOST_CLASS = "dev.queencell.client.junit.BrokerHost";
  private static final String READY = "ready on ";
  private static final int START_MINUTES_MAX = 5;
  private static final int LAST_LINES = 30;

  /**
   * Holds the shared test broker, which is started on first use. A failed start fails every use,
   * and is not retried.
   */
  private static final class Once {
    static final CompletableFuture<TestBroker> BROKER =
        CompletableFuture.supplyAsync(TestBroker::start, Runnable::run);

    private Once() {}
  }

  static TestBroker shared() {
    return Once.BROKER.join();
  }

  private static TestBroker start() {
    try {
      var folder = Files.createTempDirectory("queen-test-");
      var command =
          new ProcessBuilder(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-XX:+UseSerialGC",
              "-XX:TieredStopAtLevel=1",
              "-Xmx512m",
              "--enable-native-access=ALL-UNNAMED",
              "-cp",
              classPath(folder),
              HOST_CLASS,
              folder.toString());
      // The settings of the application under test, such as PORT or JWT_ENABLED, are not the
      // broker's.
      command
          .environment()
          .keySet()
          .retainAll(
              List.of(
                  "PATH",
                  "HOME",
                  "XDG_CACHE_HOME",
                  "QUEENCELL_CACHE",
                  "QUEENCELL_USER",
                  "QUEENCELL_TEST_PG_BIN"));
      command.environment().putAll(settings(folder));
      var process = command.redirectErrorStream(true).start();
      var url = awaitReady(process);
      return new TestBroker(process, url, new QueenTransport(url));
    } catch (IOException e) {
      throw new UncheckedIOException("can't start the broker: " + e.getMessage(), e);
    }
  }

  private static Map<String, String> settings(Path folder) throws IOException {
    var key = new byte[32];
    new SecureRandom().nextBytes(key);
    try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return Map.of(
          "PORT", "0",
          "PG_PORT", Integer.toString(free.getLocalPort()),
          "PG_USER", "queencell",
          "PG_PASSWORD", UUID.randomUUID().toString(),
          "PG_DB", "postgres",
          "FILE_BUFFER_DIR", folder.resolve("spool").toString(),
          "QUEEN_ENCRYPTION_KEY", HexFormat.of().formatHex(key),
          "QUEEN_TENANCY_HEADER", "true",
          "QUEEN_KV_TRUSTED_PROXY", "true");
    }
  }

  private static String classPath(Path folder) throws IOException {
    if (TestBroker.class.getResource("/dev/queencell/broker/BrokerMain.class") != null) {
      return System.getProperty("java.class.path");
    }
    var entries = new ArrayList<String>();
    var unpacked = System.getenv("QUEENCELL_PACKAGE");
    for (var jar : List.of("broker.jar", "cell.jar")) {
      entries.add(
          (unpacked == null ? extracted(jar, folder) : Path.of(unpacked, "lib", jar)).toString());
    }
    try {
      entries.add(
          Path.of(TestBroker.class.getProtectionDomain().getCodeSource().getLocation().toURI())
              .toString());
    } catch (URISyntaxException e) {
      throw new IOException(e);
    }
    return String.join(File.pathSeparator, entries);
  }

  private static Path extracted(String jar, Path folder) throws IOException {
    try (var packed = TestBroker.class.getResourceAsStream(jar)) {
      if (packed == null) {
        throw new IOException(
            "this client-junit has no " + jar + "; name the unpacked tarball in QUEENCELL_PACKAGE");
      }
      Files.copy(packed, folder.resolve(jar));
      return folder.resolve(jar);
    }
  }

  private static URI awaitReady(Process process) throws IOException {
    var ready = new CompletableFuture<URI>();
    Thread.ofPlatform().daemon().name("queen-test-broker").start(() -> read(process, ready));
    var url = ready.completeOnTimeout(null, START_MINUTES_MAX, TimeUnit.MINUTES).join();
    if (url == null) {
      process.destroy();
      throw new IOException("not ready after " + START_MINUTES_MAX + " minutes");
    }
    return url;
  }

  private static void read(Process process, CompletableFuture<URI> ready) {
    var last = new ArrayDeque<String>();
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      for (var line = output.readLine(); line != null; line = output.readLine()) {
        LOG.debug("{}", line);
        if (line.startsWith(READY)) {
          ready.complete(URI.create(line.substring(READY.length())));
        }
        last.add(line);
        if (last.size() > LAST_LINES) {
          last.remove();
        }
      }
    } catch (IOException e) {
      last.add(e.toString());
    }
    ready.completeExceptionally(
        new IllegalStateException("the broker did not start:\n" + String.join("\n", last)));
  }
}
