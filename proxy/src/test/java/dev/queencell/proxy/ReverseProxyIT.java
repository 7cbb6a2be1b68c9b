package dev.queencell.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.SharedService;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests browser requests to the proxy, directly and behind nginx with the manual's configuration.
 */
class ReverseProxyIT extends EdgeFixture {
  private static final String PASSWORD = "password";
  private static final String POP = "/api/v1/pop/queue/orders?autoAck=true";

  @RegisterExtension static final SharedService<JavaProcess> BROKER = EdgeBench.SHARED_BROKER;

  private String email;

  @BeforeAll
  static void useBroker() {
    state.useBroker(BROKER.get().awaitReady().getPort());
  }

  @BeforeEach
  void startProxy() {
    restart(Map.of());
    tenant = state.tenant("bench");
    email = "admin@" + tenant.slug() + ".example";
    state.person(tenant, email, PASSWORD);
  }

  @Test
  void theManualsNginxCarriesSignInSessionsAndMessages(@TempDir Path folder) throws Exception {
    int port = Ports.free();
    var nginx = startNginx(folder, port);
    try {
      Await.until("nginx listens", () -> !nginx.isAlive() || listens(port));
      assertTrue(nginx.isAlive(), Files.readString(folder.resolve("log")));
      var front = new EdgeClient(port);
      var host = tenant.slug() + ".q.example:" + port;
      var signedIn = signIn(front, host).header("Origin", "http://" + host).send();
      assertEquals(303, signedIn.status(), signedIn::text);
      var configure = front.post("/api/v1/configure").host(host).header("Cookie", cookie(signedIn));
      configure.header("Origin", "http://" + host).body("{\"queue\":\"a/b\"}");
      assertEquals(200, configure.send().status());

      var large =
          "{\"items\":[{\"queue\":\"a/b\",\"payload\":\"%s\"}]}".formatted("x".repeat(2 << 20));
      var pop = front.get("/api/v1/pop/queue/a%2Fb?wait=true").host(host).key(tenant.key());
      try (var waiting = pop.open()) {
        var push = front.post("/api/v1/push").host(host).key(tenant.key());
        assertEquals(201, push.body(large).send().status());
        var popped = EdgeClient.read(waiting.getInputStream(), "GET");
        assertEquals(2 << 20, popped.json().at("/messages/0/data").asString().length());
      }
    } finally {
      nginx.destroy();
      nginx.waitFor();
    }
  }

  @Test
  void aReverseProxyMaySendThePortInAnotherHeaderOrTheMismatchIsReported() {
    var origin = "http://q.example:8080";
    for (var told :
        Map.of("X-Forwarded-Host", "q.example:8080", "X-Forwarded-Port", "8080").entrySet()) {
      var call = signIn(client, "q.example").header("Origin", origin);
      assertEquals(303, call.header(told.getKey(), told.getValue()).send().status());
    }
    var refused = signIn(client, "q.example").header("Origin", origin).send();
    assertRefused(403, "forbidden", refused);
    assertTrue(refused.error().contains("Origin is " + origin + ", but Host is q.example"));
  }

  @Test
  void aCookieCarriesNoPopForAPageOfAnotherOrigin() {
    var cookie = cookie(signIn(client, tenant.host()).send());
    assertEquals(201, push(tenant, ONE).status());
    for (var page :
        List.of(
            Map.of("Sec-Fetch-Site", "same-site"),
            Map.of("Origin", "http://other.example"),
            Map.of("Referer", "http://other.example/"),
            Map.of("User-Agent", "Mozilla/5.0", "Accept-Language", "en"))) {
      var pop = client.get(POP).host(tenant.host()).header("Cookie", cookie);
      page.forEach(pop::header);
      assertRefused(401, "unauthorized", pop.send());
    }
    var own = client.get(POP).host(tenant.host()).header("Cookie", cookie);
    own.header("User-Agent", "Mozilla/5.0").header("Accept-Language", "en");
    assertEquals(
        200, own.header("Referer", "http://" + tenant.host() + "/console").send().status());
  }

  @Test
  void theSignInPageCanNotBeFramedAndRunsNoScript() {
    var page = client.get("/auth/login").host(tenant.host()).send();
    var policy = page.header("Content-Security-Policy");
    assertTrue(policy.contains("default-src 'none'") && policy.contains("frame-ancestors 'none'"));
    assertFalse(policy.contains("unsafe"));
    assertEquals("nosniff", page.header("X-Content-Type-Options"));
    var style = client.get("/auth/login.css").host(tenant.host()).send();
    assertTrue(style.header("Content-Type").startsWith("text/css"));
  }

  private EdgeClient.Call signIn(EdgeClient door, String host) {
    return door.post("/auth/login")
        .host(host)
        .header("Content-Type", "application/x-www-form-urlencoded")
        .body("email=" + email + "&password=" + PASSWORD);
  }

  private static String cookie(EdgeClient.Response signedIn) {
    return signedIn.header("set-cookie").split(";", -1)[0];
  }

  /** One process in the foreground, with the manual's block and this test's ports. */
  private Process startNginx(Path folder, int port) throws IOException {
    var manual = Files.readString(Path.of("../docs/operators/network.md"));
    var block =
        manual
            .split("```nginx\n", -1)[1]
            .split("```", -1)[0]
            .replace("127.0.0.1:6711", "127.0.0.1:" + proxy.port())
            .replace("listen 8080", "listen 127.0.0.1:" + port);
    var whole =
        """
        daemon off; master_process off; pid pid; events {}
        http {
          access_log off; client_body_temp_path body; proxy_temp_path proxy;
          fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
          %s
        }
        """;
    Files.writeString(folder.resolve("nginx.conf"), whole.replace("%s", block));
    // Debian keeps it where only root's PATH looks.
    var program = Files.isExecutable(Path.of("/usr/sbin/nginx")) ? "/usr/sbin/nginx" : "nginx";
    return new ProcessBuilder(program, "-p", folder.toString(), "-c", "nginx.conf", "-e", "stderr")
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve("log").toFile())
        .start();
  }

  private static boolean listens(int port) {
    try (var _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
