package dev.queencell.proxy;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import dev.queencell.platform.Settings;
import dev.queencell.state.StateMain;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.TestDatabase;
import java.net.URI;
import java.net.http.HttpClient;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import tools.jackson.databind.node.ObjectNode;

/** Runs the real tenant-state service for the proxy's tests, and calls it as an operator. */
public final class TenantState implements AutoCloseable {
  /** The tag of a test, or of a fixture's class, that needs {@link #process}. */
  public static final String OWN_PROCESS = "tenant-state-process";

  public static final String ADMIN_TOKEN = "admin-token-of-the-test";
  public static final String EDGE_TOKEN = "edge-token-of-the-test";
  public static final String CELL_SECRET = "cell-secret-of-the-test";

  /** A tenant with one cluster, whose slug is also its host label. */
  public record Tenant(
      String slug, String clusterId, String brokerTenantUuid, String keyId, String key) {
    public String host() {
      return slug + ".queen.test:6711";
    }
  }

  private static final String SQS_SECRET = "sqs-secret-of-the-test";
  private static final AtomicInteger TENANTS = new AtomicInteger();

  /** Null when the service runs in this JVM. */
  private final JavaProcess process;

  private final Runnable stop;
  private final URI url;
  private final HttpClient http = HttpClient.newHttpClient();

  private TenantState(JavaProcess process, Runnable stop, URI url) {
    this.process = process;
    this.stop = stop;
    this.url = url;
  }

  /** Starts it on a free port in this JVM, which spares a JVM its start. */
  public static TenantState start(TestDatabase database) {
    return start(database, 0);
  }

  public static TenantState start(TestDatabase database, int port) {
    var service = StateMain.start(new Settings(settings(database, port, SQS_SECRET)));
    return new TenantState(null, service::close, URI.create("http://127.0.0.1:" + service.port()));
  }

  /** Starts it in a process of its own, which a test can freeze, and which its close kills. */
  public static TenantState startProcess(TestDatabase database, int port) {
    return startProcess(database, port, SQS_SECRET);
  }

  public static TenantState startProcess(TestDatabase database, int port, String sqsSecret) {
    var launch = JavaProcess.ofClass(StateMain.class.getName());
    var process = launch.env(settings(database, port, sqsSecret)).start();
    return new TenantState(process, process::close, process.awaitReady());
  }

  private static Map<String, String> settings(TestDatabase database, int port, String sqsSecret) {
    return Map.ofEntries(
        Map.entry("QUEENCELL_STATE_PORT", Integer.toString(port)),
        Map.entry("QUEENCELL_ADMIN_TOKEN", ADMIN_TOKEN),
        Map.entry("QUEENCELL_EDGE_TOKEN", EDGE_TOKEN),
        Map.entry("QUEEN_PROXY_JWT_SECRET", "a secret of the test that is long enough for HS256"),
        Map.entry("QUEENCELL_SQS_SECRET", sqsSecret),
        Map.entry("QUEEN_PROXY_OPERATOR_ENABLED", "true"),
        Map.entry("PXDB_HOST", database.host()),
        Map.entry("PXDB_PORT", Integer.toString(database.port())),
        Map.entry("PXDB_USER", database.user()),
        Map.entry("PXDB_PASSWORD", database.password()),
        Map.entry("PXDB_DB", database.database()));
  }

  public URI url() {
    return url;
  }

  public JavaProcess process() {
    return Objects.requireNonNull(process, "the test lacks @Tag(TenantState.OWN_PROCESS)");
  }

  /** The cell that all tenants live on. */
  public void useBroker(int port) {
    call(
        "POST",
        "/api/cp/cells",
        """
        {"slug": "test", "base_url": "http://127.0.0.1:%d", "cell_secret": "%s"}\
        """
            .formatted(port, CELL_SECRET));
  }

  /** A new tenant on a plan. */
  public Tenant tenant(String plan) {
    return tenantCalled("t" + TENANTS.incrementAndGet(), plan);
  }

  public Tenant tenantCalled(String slug, String plan) {
    var made =
        call(
            "POST",
            "/api/cp/bootstrap",
            Json.object()
                .put("tenant_slug", slug)
                .put("plan", plan)
                .put("cell", "test")
                .toString());
    return new Tenant(
        slug,
        made.get("cluster_id").stringValue(),
        made.get("broker_tenant_uuid").stringValue(),
        made.get("key_id").stringValue(),
        made.get("api_key").stringValue());
  }

  /** A person who may sign in; the first one of a tenant is its cluster's admin. */
  public void person(Tenant tenant, String email, String password) {
    var body = Json.object().put("tenant_slug", tenant.slug());
    body.put("plan", "bench").put("admin_email", email).put("password", password);
    call("POST", "/api/cp/bootstrap", body.toString());
  }

  /** The cell's first operator, or a new password for that account. */
  public void operator(String email, String password) {
    call(
        "PUT",
        "/api/cp/operators/first",
        Json.object().put("email", email).put("password", password).toString());
  }

  public void makeOperator(String email) {
    call(
        "PUT",
        "/api/cp/operators",
        Json.object().put("email", email).put("enabled", true).toString());
  }

  /** One more key of a tenant. */
  public String key(Tenant tenant, String... scopes) {
    var body = Json.object().put("cluster_id", tenant.clusterId()).put("name", "k");
    var list = body.putArray("scopes");
    for (var scope : scopes) {
      list.add(scope);
    }
    return call("POST", "/api/cp/keys", body.toString()).get("api_key").stringValue();
  }

  /** One more key of a tenant, with a list of grants in JSON. */
  public String keyWithGrants(Tenant tenant, String grants) {
    var body = Json.object().put("cluster_id", tenant.clusterId()).put("name", "k");
    body.set("grants", Json.mapper().readTree(grants));
    return call("POST", "/api/cp/keys", body.toString()).get("api_key").stringValue();
  }

  /** Registers another cell, and moves a tenant there. Further tenants still go to the first. */
  public void move(Tenant tenant, String cell, int port) {
    var body = Json.object().put("slug", cell).put("base_url", "http://127.0.0.1:" + port);
    call("POST", "/api/cp/cells", body.put("cell_secret", CELL_SECRET).toString());
    var path = "/api/cp/clusters/" + tenant.clusterId() + "/move";
    call("POST", path, Json.object().put("cell", cell).toString());
    Await.value("the move", () -> call("GET", path, null).get("state").asString(), "done"::equals);
  }

  public void revoke(Tenant tenant) {
    call("DELETE", "/api/cp/keys/" + tenant.keyId(), null);
  }

  public void tenantStatus(Tenant tenant, String status) {
    call(
        "PUT",
        "/api/cp/tenants/" + tenant.slug() + "/status",
        "{\"status\": \"%s\"}".formatted(status));
  }

  public void clusterStatus(Tenant tenant, String status) {
    call(
        "PUT",
        "/api/cp/clusters/" + tenant.clusterId() + "/status",
        "{\"status\": \"%s\"}".formatted(status));
  }

  public void overrides(Tenant tenant, String json) {
    call("PUT", "/api/cp/clusters/" + tenant.clusterId() + "/overrides", json);
  }

  /** Begins the purge of a tenant, or looks at it; true when it is done. */
  public boolean purge(Tenant tenant) {
    return call("POST", "/api/cp/tenants/" + tenant.slug() + "/purge", "{}")
        .get("done")
        .booleanValue();
  }

  /** Switches enforcement for all proxies; null leaves it to them. */
  public void enforce(Boolean enforce) {
    call("PUT", "/api/cp/settings", Json.object().put("enforce", enforce).toString());
  }

  public void plan(Tenant tenant, String plan) {
    call(
        "PUT",
        "/api/cp/clusters/" + tenant.clusterId() + "/plan",
        "{\"plan\": \"%s\"}".formatted(plan));
  }

  @Override
  public void close() {
    http.close();
    stop.run();
  }

  private ObjectNode call(String method, String path, String body) {
    var admin = new ApiClient(http, () -> url).with("x-queen-cp-token", ADMIN_TOKEN);
    var response = admin.send(new ApiRequest(method, path, body));
    assertTrue(response.status() < 300, response::toString);
    return Json.readObject(response.raw().body());
  }
}
