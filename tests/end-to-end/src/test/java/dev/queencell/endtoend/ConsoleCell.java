package dev.queencell.endtoend;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.BrowserDriver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.databind.JsonNode;

/** The cell and the Chromium that all tests of the console share, with the tenant acme. */
final class ConsoleCell implements AutoCloseable {
  static final String ADMIN = "admin@acme.example";
  static final String VIEWER = "viewer@acme.example";
  static final String OPERATOR = "operator@localhost";
  static final String PASSWORD = "password-of-a-test";
  static final double DEADLINE_MS = 60_000;

  final Path folder = newFolder();

  final CellProcesses processes;

  /** A client of the proxy without credentials. */
  final ApiClient proxy;

  final Browser browser;
  private final Playwright playwright;
  private final Map<String, String> sessions = new ConcurrentHashMap<>();
  private int clusters;

  ConsoleCell() {
    var chromium =
        BrowserDriver.chromium()
            .orElseThrow(
                () -> new AssertionError("no Chromium on the PATH; install the package chromium"));
    processes =
        new CellProcesses(
            folder,
            proxySettings("trusted"),
            Map.of(
                "QUEEN_PROXY_OPERATOR_ENABLED",
                "true",
                "QUEENCELL_STATE_CELL",
                "bench",
                "QUEENCELL_HOME",
                folder.resolve("home").toString(),
                "QUEENCELL_STATE_SAMPLE_MS",
                "1000",
                "QUEEN_PROXY_ROLLUP_MS",
                "3000",
                "QUEENCELL_SQS_SECRET",
                "sqs-secret-of-a-test-that-nobody-else-uses",
                "QUEEN_PROXY_JWT_SECRET",
                "session-secret-of-a-test-that-nobody-else-uses"),
            Map.of("QUEEN_ENCRYPTION_KEY", "5e".repeat(32)));
    proxy = processes.client(processes.proxyUrl());
    control("PUT", "/operators/first", Map.of("email", OPERATOR, "password", PASSWORD));
    control("POST", "/tenants", Map.of("slug", "acme"));
    for (var email : List.of(ADMIN, VIEWER)) {
      control(
          "POST", "/users", Map.of("tenant_slug", "acme", "email", email, "password", PASSWORD));
    }
    playwright =
        Playwright.create(new Playwright.CreateOptions().setEnv(BrowserDriver.environment()));
    PlaywrightAssertions.setDefaultAssertionTimeout(DEADLINE_MS);
    browser =
        playwright
            .chromium()
            .launch(
                new BrowserType.LaunchOptions()
                    .setExecutablePath(chromium)
                    .setChromiumSandbox(!"root".equals(System.getProperty("user.name")))
                    .setArgs(List.of("--disable-gpu", "--disable-dev-shm-usage")));
  }

  static Map<String, String> proxySettings(String targets) {
    return Map.of(
        "QUEEN_PROXY_OPERATOR_ENABLED",
        "true",
        "QUEENCELL_PROXY_TARGETS",
        targets,
        "QUEEN_PROXY_METER_FLUSH_MS",
        "1000",
        "QUEEN_PROXY_RECONCILE_MS",
        "2000");
  }

  /** A call under {@code /api/cp}, which must succeed. */
  JsonNode control(String method, String path, Map<String, ?> body) {
    return processes.control(method, "/api/cp" + path, Json.mapper().writeValueAsString(body));
  }

  /** An empty cluster without limits, on which the admin and the viewer have their roles. */
  ConsoleCluster newCluster() {
    sessions.values().removeIf(this::hasEnded);
    var slug = "acme-" + ++clusters;
    control(
        "POST",
        "/clusters",
        Map.of("tenant_slug", "acme", "slug", slug, "plan", "bench", "cell", "bench"));
    var members = "/clusters/" + slug + "/members";
    control("PUT", members, Map.of("email", ADMIN, "role", "admin"));
    control("PUT", members, Map.of("email", VIEWER, "role", "viewer"));
    return new ConsoleCluster(this, slug);
  }

  /**
   * One session for each person, because an address may sign in only ten times a minute. A session
   * is renewed after a sign-in in the same browser has ended it.
   */
  String session(String email) {
    return sessions.computeIfAbsent(email, this::signIn);
  }

  private boolean hasEnded(String session) {
    return proxy.with("Cookie", "queen_session=" + session).get("/auth/me").status() == 401;
  }

  private String signIn(String email) {
    var body = Json.object().put("email", email).put("password", PASSWORD);
    return proxy.post("/auth/login", body).expect(200).header("Set-Cookie").split("[=;]", -1)[1];
  }

  private static Path newFolder() {
    try {
      return Files.createTempDirectory(Path.of("target").toAbsolutePath(), "console-cell-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    try (processes) {
      playwright.close();
    }
  }
}
