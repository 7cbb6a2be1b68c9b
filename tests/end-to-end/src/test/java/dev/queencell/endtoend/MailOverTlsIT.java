package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.icegreen.greenmail.util.DummySSLServerSocketFactory;
import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.ServerSetup;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests mail as the manual sets it up: STARTTLS, a password in a file, and a private authority. */
class MailOverTlsIT {
  private static final String PASSWORD = "password-of-the-mail-account";

  /** A service's first mail loads the mail library and TLS. */
  private static final Duration DEADLINE = Duration.ofMinutes(3);

  private static final String KEY_STORES =
      """
      set -e
      openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -subj /CN=mail \
        -addext subjectAltName=DNS:localhost -keyout key.pem -out ca.pem
      openssl pkcs12 -export -inkey key.pem -in ca.pem -passout pass:changeit -out server.p12
      "$0/bin/keytool" -importcert -noprompt -file ca.pem -keystore trusted.p12 -storepass changeit
      """;

  @RegisterExtension final SharedCell shared = new SharedCell(Map.of());
  @TempDir Path folder;

  private final int port = Ports.free();
  private GreenMail server;

  @AfterEach
  void stop() {
    stopServer();
    shared.get().restartState(Map.of());
  }

  @Test
  void mailGoesOnlyToTheNamedServerOverTlsAndAfterALogin() throws Exception {
    var script = new ProcessBuilder("bash", "-c", KEY_STORES, System.getProperty("java.home"));
    assertEquals(0, script.directory(folder.toFile()).inheritIO().start().waitFor());
    System.setProperty(
        DummySSLServerSocketFactory.GREENMAIL_KEYSTORE_FILE_PROPERTY, folder + "/server.p12");
    shared.get().newTenant("mailed", "bench");

    useHost("127.0.0.1");
    startServer(/* offersTls= */ true, PASSWORD);
    assertInvitationFails("ann@mailed.test", "No subject alternative names matching");

    useHost("localhost");
    startServer(/* offersTls= */ false, PASSWORD);
    assertInvitationFails("bob@mailed.test", "STARTTLS is required");

    startServer(/* offersTls= */ true, "another password");
    assertInvitationFails("cat@mailed.test", "the SMTP server rejects the login");

    startServer(/* offersTls= */ true, PASSWORD);
    invite("dan@invited.test");
    var mails =
        Await.value(
            "the mail arrives",
            DEADLINE,
            () -> server.getReceivedMessagesForDomain("invited.test"),
            arrived -> arrived.length > 0);
    var text = mails[0].getContent().toString();
    assertTrue(text.contains("https://queues.example.test/"), text);
  }

  private void useHost(String host) throws IOException {
    var passwordFile = Files.writeString(folder.resolve("smtp-password"), PASSWORD + "\n");
    var trust =
        "-Djavax.net.ssl.trustStorePassword=changeit -Djavax.net.ssl.trustStore="
            + folder.resolve("trusted.p12");
    shared
        .get()
        .restartState(
            Map.of(
                "QUEENCELL_SMTP_HOST",
                host,
                "QUEENCELL_SMTP_PORT",
                Integer.toString(port),
                "QUEENCELL_SMTP_USER",
                "cell",
                "QUEENCELL_SMTP_PASSWORD_FILE",
                passwordFile.toString(),
                "QUEENCELL_MAIL_FROM",
                "Queen Cell <cell@example.test>",
                "QUEEN_PROXY_PUBLIC_URL",
                "https://queues.example.test",
                "QUEEN_PROXY_JWT_SECRET",
                "a-signing-secret-of-32-bytes-or-more",
                "_JAVA_OPTIONS",
                trust));
  }

  private void startServer(boolean offersTls, String password) {
    stopServer();
    var setup = new ServerSetup(port, "127.0.0.1", "smtp").setStartTlsEnabled(offersTls);
    setup.setServerStartupTimeout(Await.USUAL_DEADLINE.toMillis());
    server = new GreenMail(setup);
    server.start();
    server.setUser("cell@example.test", "cell", password);
  }

  private void stopServer() {
    if (server != null) {
      server.stop();
    }
  }

  private void invite(String email) {
    var body = "{\"email\":\"%s\",\"role\":\"viewer\"}".formatted(email);
    shared.get().control("POST", "/api/cp/clusters/mailed/members/invitations", body);
  }

  private void assertInvitationFails(String email, String why) {
    invite(email);
    Await.value(
        "the operator learns why the mail failed",
        DEADLINE,
        () -> shared.get().control("GET", "/api/cp/mail", "").path("last_error").asString(""),
        error -> error.contains(why));
    assertEquals(0, server.getReceivedMessages().length);
  }
}
