package dev.queencell.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.LoggedErrors;
import dev.queencell.testsupport.TestDatabase;
import java.net.URI;
import java.net.http.HttpClient;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Two tenants with users, and methods that send their requests as the proxy forwards them. */
public abstract class FrontFixture {
  public static final String SECRET = "a-signing-secret-of-32-bytes-or-more";

  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();
  @RegisterExtension final LoggedErrors errors = LoggedErrors.failTheTest();

  final HttpClient http = HttpClient.newHttpClient();
  public RunningState state;
  public String acme;
  public String other;

  @BeforeEach
  void start() throws Exception {
    state = RunningState.start(DATABASE, Map.of("QUEEN_PROXY_JWT_SECRET", SECRET));
    acme = admin("acme", "ann@acme.test");
    other = admin("other", "eve@other.test");
    state
        .client()
        .post(
            "/api/cp/users",
            """
            {"tenant_slug": "acme", "email": "vic@acme.test", "password": "password of vic"}\
            """);
    state
        .client()
        .put(
            "/api/cp/clusters/acme/members",
            "{\"email\": \"vic@acme.test\", \"role\": \"viewer\"}");
  }

  @AfterEach
  void stop() {
    state.close();
    http.close();
  }

  public String admin(String slug, String email) {
    return state
        .client()
        .post(
            "/api/cp/bootstrap",
            """
            {"tenant_slug": "%s", "admin_email": "%s", "password": "password of %s"}\
            """
                .formatted(slug, email, email.substring(0, 3)))
        .text("cluster_id");
  }

  /** A call under {@code /api/cp} with the admin token. */
  public StateClient.Response plane(String method, String path, String... fields) {
    return state
        .client()
        .call(
            method,
            "/api/cp" + path,
            fields.length == 0 ? null : Visitor.body(fields),
            "x-queen-cp-token",
            StateClient.ADMIN_TOKEN);
  }

  public Visitor signedIn(String email) throws Exception {
    var visitor = new Visitor(this);
    assertEquals(
        200,
        visitor
            .auth("login", "email", email, "password", "password of " + email.substring(0, 3))
            .status());
    return visitor;
  }

  public int setOperator(String email, boolean enabled) {
    return state
        .client()
        .put(
            "/api/cp/operators",
            Json.object().put("email", email).put("enabled", enabled).toString())
        .status();
  }

  public String session(String email) {
    var cookie =
        login(email, "password of " + email.substring(0, 3)).expect(200).header("Set-Cookie");
    return cookie.substring("queen_session=".length(), cookie.indexOf(';'));
  }

  public ApiResponse login(String email, String password, String... headers) {
    var body = Json.object().put("email", email).put("password", password).toString();
    return front("POST", "/auth/login", body, headers);
  }

  public ApiResponse console(String method, String path, String body, String token) {
    return front(
        method,
        "/api/console" + path,
        body,
        "Authorization",
        "Bearer " + token,
        "x-queen-edge-cluster",
        acme);
  }

  public StateClient.Response verify(String token, String cluster, String act) {
    return state.edge(
        "POST",
        "/api/edge/sessions/verify",
        Json.object().put("token", token).put("cluster", cluster).put("act_cluster", act));
  }

  public ApiResponse front(String method, String path, String body, String... headers) {
    return new ApiClient(http, () -> URI.create("http://127.0.0.1:" + state.port()))
        .with("x-queen-edge-token", StateClient.EDGE_TOKEN)
        .withAll(headers)
        .send(new ApiRequest(method, "/api/edge/front" + path, body));
  }
}
