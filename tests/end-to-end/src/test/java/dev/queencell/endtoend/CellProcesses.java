package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.Caller;
import dev.queencell.client.QueenTransport;
import dev.queencell.state.cli.TenantCommand;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.PostgresServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The five processes of a cell without its scripts: two PostgreSQL servers, state-db, broker and
 * proxy, each on a free port, each of which can be killed and started again on the same port.
 */
final class CellProcesses implements AutoCloseable {
  /** Proxy settings under which the API key alone selects the cluster. */
  static final Map<String, String> SHARED_HOST = Map.of("QUEEN_PROXY_SHARED_HOSTS", "127.0.0.1");

  private static final String ADMIN_TOKEN = "admin-token-of-a-test-that-nobody-else-uses";
  private static final String EDGE_TOKEN = "edge-token-of-a-test-that-nobody-else-uses";

  /** So short that kills hit batches on their way. */
  private static final String METER_FLUSH_MS = "100";

  private static final Duration DEADLINE = Duration.ofMinutes(3);

  final PostgresServer messages = PostgresServer.durable();
  final PostgresServer tenants = PostgresServer.disposable();
  private final int statePort = Ports.free();
  private final int brokerPort = Ports.free();
  private final int proxyPort = Ports.free();
  private final int proxyAdminPort = Ports.free();
  private final List<JavaProcess> processes = new ArrayList<>();
  private final Path spool;
  private final List<RunningLoad> loads = new ArrayList<>();
  private final Map<Path, String> slugPrefixes = new HashMap<>();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private Map<String, String> proxySettings;
  private final Map<String, String> stateSettings;
  private final Map<String, String> brokerSettings;
  private final Function<String, JavaProcess.Launch> launcher;
  JavaProcess state;
  JavaProcess broker;
  JavaProcess proxy;

  /**
   * Starts all of them.
   *
   * @param folder outlives the processes: the proxy's spool is in it
   */
  CellProcesses(Path folder) {
    this(folder, Map.of());
  }

  /**
   * The same with settings of the proxy.
   *
   * @param proxySettings win over those that every test has
   */
  CellProcesses(Path folder, Map<String, String> proxySettings) {
    this(folder, proxySettings, Map.of());
  }

  /** The same with settings of the tenant-state service too. */
  CellProcesses(Path folder, Map<String, String> proxySettings, Map<String, String> stateSettings) {
    this(folder, proxySettings, stateSettings, Map.of());
  }

  /** The same with settings that the broker keeps through its restarts. */
  CellProcesses(
      Path folder,
      Map<String, String> proxySettings,
      Map<String, String> stateSettings,
      Map<String, String> brokerSettings) {
    this(folder, proxySettings, stateSettings, brokerSettings, JavaProcess::ofClass);
  }

  /** A cell that runs the jars as they are built, and fails if one is missing. */
  static CellProcesses ofBuiltJars(Path folder, Map<String, String> proxySettings) {
    return new CellProcesses(folder, proxySettings, Map.of(), Map.of(), JavaProcess::ofBuiltJar);
  }

  private CellProcesses(
      Path folder,
      Map<String, String> proxySettings,
      Map<String, String> stateSettings,
      Map<String, String> brokerSettings,
      Function<String, JavaProcess.Launch> launcher) {
    this.launcher = launcher;
    this.stateSettings = stateSettings;
    this.brokerSettings = brokerSettings;
    spool = folder.resolve("spool");
    this.proxySettings = proxySettings;
    startState();
    startBroker();
    registerCell();
    startProxy();
  }

  void startState() {
    startState(Map.of());
  }

  /**
   * Stops the tenant-state service, and starts it with settings beside the cell's own. Until the
   * proxy follows it again, a lookup has a timeout that a cold service misses on a busy machine.
   */
  void restartState(Map<String, String> further) {
    state.terminate();
    state.exitCode(DEADLINE);
    Await.until("the proxy has lost the service", DEADLINE, () -> !isFollowingState());
    startState(further);
    Await.until("the proxy follows the service", DEADLINE, this::isFollowingState);
  }

  private boolean isFollowingState() {
    return proxyMetric("change_feed_connected") == 1;
  }

  private void startState(Map<String, String> further) {
    state =
        keep(
            launcher
                .apply("dev.queencell.state.StateMain")
                .jvmFlag("-Xmx128m")
                .env("QUEENCELL_STATE_PORT", Integer.toString(statePort))
                .env("PXDB_HOST", tenants.host())
                .env("PXDB_PORT", Integer.toString(tenants.port()))
                .env("PXDB_USER", PostgresServer.USER)
                .env("PXDB_PASSWORD", tenants.password())
                .env("PXDB_DB", "postgres")
                .env("QUEENCELL_ADMIN_TOKEN", ADMIN_TOKEN)
                .env("QUEENCELL_EDGE_TOKEN", EDGE_TOKEN)
                .env("QUEENCELL_PROXY_ADMIN_PORT", Integer.toString(proxyAdminPort))
                .env(stateSettings)
                .env(further)
                .start());
    state.awaitReady();
  }

  private JavaProcess keep(JavaProcess process) {
    processes.add(process);
    return process;
  }

  void startBroker() {
    startBroker(Map.of());
  }

  void startBroker(Map<String, String> settings) {
    broker = startBroker(brokerPort, "postgres", settings);
  }

  /** Starts a broker on a database of the messages' server. */
  JavaProcess startBroker(int port, String database, Map<String, String> settings) {
    return startBroker(port, messages, database, settings);
  }

  JavaProcess startBroker(
      int port, PostgresServer server, String database, Map<String, String> settings) {
    var started =
        keep(
            launcher
                .apply("dev.queencell.broker.BrokerMain")
                .jvmFlag("-Xmx256m")
                .env("PORT", Integer.toString(port))
                .on(server, database)
                .withTenants()
                .env(brokerSettings)
                .env(settings)
                .start());
    started.awaitReady();
    return started;
  }

  /**
   * Starts and registers a further cell: a broker on a new database of that name. Returns its URL.
   */
  String addCell(String slug) throws SQLException {
    try (var session = messages.dataSource("postgres").getConnection();
        var statement = session.createStatement()) {
      statement.execute("CREATE DATABASE " + slug);
    }
    int port = Ports.free();
    startBroker(port, slug, Map.of("FILE_BUFFER_DIR", spool.resolveSibling(slug).toString()));
    var url = "http://127.0.0.1:" + port;
    tenantCommand("cell %s %s".formatted(slug, url));
    return url;
  }

  /** Starts and registers a second broker of "bench". */
  JavaProcess addStandby() {
    int port = Ports.free();
    var standby = startBroker(port, "postgres", Map.of());
    control(
        "POST",
        "/api/cp/cells/bench/brokers",
        "{\"url\":\"http://127.0.0.1:%d\",\"owner_url\":\"%s\"}".formatted(port, brokerUrl()));
    return standby;
  }

  /** Waits until a broker's health names a role: "owner" or "standby". */
  static void awaitRole(ApiClient broker, String role) {
    Await.value(
        "the broker is the " + role,
        DEADLINE,
        () -> broker.get("/health").json(),
        health -> health.path("role").asString("").equals(role));
  }

  void startProxy() {
    proxy =
        keep(
            launcher
                .apply("dev.queencell.proxy.ProxyMain")
                .jvmFlag("-Xmx128m")
                .env("QUEEN_PROXY_PORT", Integer.toString(proxyPort))
                .env("QUEENCELL_PROXY_ADMIN_PORT", Integer.toString(proxyAdminPort))
                .env("QUEENCELL_STATE_URL", stateUrl())
                .env("QUEENCELL_EDGE_TOKEN", EDGE_TOKEN)
                .env("QUEEN_PROXY_ENFORCE", "true")
                .env("QUEEN_PROXY_SPOOL_DIR", spool.toString())
                .env("QUEEN_PROXY_METER_FLUSH_MS", METER_FLUSH_MS)
                .env(proxySettings)
                .start());
    proxy.awaitReady();
  }

  /** Stops the proxy in order: it hands its usage over, or leaves it for the next proxy. */
  void stopProxy() {
    proxy.terminate();
    proxy.exitCode(DEADLINE);
  }

  void restartProxy(Map<String, String> settings) {
    stopProxy();
    proxySettings = settings;
    startProxy();
  }

  /** Starts what a test has left dead or frozen, and gives the proxy these settings. */
  void revive(Map<String, String> wantedProxySettings) {
    if (!messages.isRunning()) {
      messages.start();
    }
    if (state.isAlive()) {
      state.resume();
    } else {
      startState();
    }
    if (!broker.isAlive()) {
      startBroker();
    }
    if (!proxy.isAlive() || !proxySettings.equals(wantedProxySettings)) {
      restartProxy(wantedProxySettings);
    }
  }

  private void registerCell() {
    var cell =
        JsonMapper.shared()
            .createObjectNode()
            .put("slug", "bench")
            .put("base_url", "http://127.0.0.1:" + brokerPort);
    control("POST", "/api/cp/cells", cell.toString());
  }

  /** A client of one of the processes. Its connections are closed with the cell. */
  ApiClient client(String url) {
    return new ApiClient(http, () -> URI.create(url));
  }

  /** Creates a tenant on a cell. Returns its client of a proxy that has {@link #SHARED_HOST}. */
  ApiClient newTenant(String slug, String cell) {
    var body = "{\"tenant_slug\":\"%s\",\"plan\":\"bench\",\"cell\":\"%s\"}".formatted(slug, cell);
    var key = control("POST", "/api/cp/bootstrap", body).get("api_key").stringValue();
    return client(proxyUrl()).withBearer(key).with("Content-Type", "application/json");
  }

  /** A call of the control plane, which must succeed. */
  JsonNode control(String method, String path, String body) {
    return client(stateUrl())
        .with("x-queen-cp-token", ADMIN_TOKEN)
        .send(new ApiRequest(method, path, body))
        .ok();
  }

  /**
   * Runs a command of {@code tools/tenant.sh}; returns its exit code, a blank, and its last line.
   */
  String tenantCommand(String words) {
    var token = spool.resolveSibling("admin-token");
    try {
      Files.writeString(token, ADMIN_TOKEN);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    var all =
        Stream.concat(
            Stream.of("--state-url", stateUrl(), "--admin-token-file", token.toString()),
            Stream.of(words.split(" ")));
    var said = new ByteArrayOutputStream();
    var out = new PrintStream(said, true, StandardCharsets.UTF_8);
    int code = TenantCommand.run(all.toArray(String[]::new), out, out);
    return code + " " + said.toString(StandardCharsets.UTF_8).lines().toList().getLast();
  }

  /** Usage that the proxy has counted and not handed over. */
  List<String> spooled() {
    try (var files = Files.list(spool)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.startsWith("meter-"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** One of the proxy's own gauges. */
  long proxyMetric(String name) {
    var line = "queencell_proxy_" + name + " ";
    var admin = URI.create("http://127.0.0.1:" + proxyAdminPort);
    try (var transport = new QueenTransport(admin)) {
      var page = transport.client(Caller.ANONYMOUS).get("/metrics/prometheus");
      return new String(page, StandardCharsets.UTF_8)
          .lines()
          .filter(each -> each.startsWith(line))
          .mapToLong(each -> (long) Double.parseDouble(each.substring(line.length())))
          .findFirst()
          .orElseThrow(() -> new IllegalStateException("the proxy has no gauge " + name));
    }
  }

  String stateUrl() {
    return "http://127.0.0.1:" + statePort;
  }

  String proxyUrl() {
    return "http://127.0.0.1:" + proxyPort;
  }

  String brokerUrl() {
    return "http://127.0.0.1:" + brokerPort;
  }

  /** Messages that the broker has accepted since its start; 0 if it is unreachable. */
  long pushed() {
    return client(brokerUrl())
        .sendAsync(ApiRequest.get("/metrics"))
        .thenApply(response -> response.json().at("/messages/total").longValue(0))
        .exceptionally(_ -> 0L)
        .join();
  }

  /** Waits until the broker has taken so many more messages of a load. */
  void awaitPushes(RunningLoad load, int count) {
    long wanted = pushed() + count;
    Await.until("messages flow", DEADLINE, () -> pushed() >= wanted || !load.isRunning());
    assertTrue(load.isRunning(), load::output);
  }

  /** Creates tenants and keeps their keys in a file. Each file stands for tenants of its own. */
  void provision(int count, Path file) {
    var prefix = slugPrefixes.computeIfAbsent(file, _ -> "t" + slugPrefixes.size() + "x");
    var run =
        load(
            "-mode provision -tenants %d -prefix %s -plan bench -cell bench -state-url %s -token %s -file %s"
                .formatted(count, prefix, stateUrl(), ADMIN_TOKEN, file));
    assertEquals(0, run.finish(), run::output);
  }

  /** Starts the loader in this JVM; blanks separate the options. */
  RunningLoad load(String options) {
    loads.add(new RunningLoad(options.split(" ")));
    return loads.getLast();
  }

  void interruptLoads() {
    loads.forEach(RunningLoad::close);
    loads.clear();
  }

  @Override
  public void close() {
    interruptLoads();
    http.shutdownNow();
    processes.forEach(JavaProcess::close);
    messages.close();
    tenants.close();
  }
}
