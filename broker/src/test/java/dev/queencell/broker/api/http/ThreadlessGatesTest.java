package dev.queencell.broker.api.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.FixtureEngine;
import dev.queencell.broker.GatesFixture;
import dev.queencell.broker.RawConnection;
import dev.queencell.broker.api.auth.AuthConfig;
import dev.queencell.broker.api.auth.Tokens;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that with tokens or CORS enabled, pushes, pops and acknowledgements still need no request
 * thread and no fallback from the proxy's link to HTTP.
 */
@Timeout(60)
class ThreadlessGatesTest {
  private static final String STORED = "201 1 stored, 0 spooled ";
  private static final String PUSH = "{\"items\":[{\"queue\":\"q\",\"payload\":1}]}";
  private static final String ACK = "{\"transactionId\":\"t\",\"partitionId\":\"p\"}";
  private static final String ORIGIN = "https://app.example";
  private static final String ALLOW_ORIGIN = "Access-Control-Allow-Origin";
  private static final String HANDED_BACK = "handed back";
  private static final AuthConfig SECRET = Tokens.config("HS256", Tokens.SECRET, null, null);

  private final FixtureEngine engine = new FixtureEngine();

  @Test
  void onlyTheFirstRequestOfATokenTakesAThread() {
    try (var api = withTokens(SECRET)) {
      var token = Tokens.hs(Json.object().put("sub", "ann").put("role", "read-write"));
      for (int i = 0; i < 3; i++) {
        assertEquals(List.of(201, 200, 200), statuses(roundTrip(api, "Authorization", token)));
      }
      assertEquals(1, api.requestsOnThreads());

      engine.asked.clear();
      api.with("Authorization", token).get("pop/queue/q");
      var pop = (PopRequest) engine.asked.remove().details();
      assertEquals("127.0.0.1 ann", pop.lease().holder().origin());
      push(api, "Authorization", token);
      var pushed = engine.pushed.get(Tenancy.DEFAULT_TENANT + "q");
      assertEquals("ann", pushed.getFirst().producer().text());
      assertEquals(1, api.requestsOnThreads());
    }
  }

  @Test
  void theBrokersTokenTakesNoThreadAndNothingElseIsAdmitted() throws IOException {
    try (var api = withTokens(GatesFixture.withToken("sesame"));
        var link = RawConnection.link(api.port())) {
      var admitted = roundTrip(api, "Authorization", "Bearer sesame");
      assertEquals(List.of(201, 200, 200), statuses(admitted));
      assertEquals(STORED, push(link, "Authorization: Bearer sesame\r\n"));
      assertEquals(0, api.requestsOnThreads());

      engine.asked.clear();
      for (var wrong : List.of("Bearer sesamE", "Bearer sesam", "Bearer sesame1", "Bearer")) {
        assertEquals(List.of(401, 401, 401), statuses(roundTrip(api, "Authorization", wrong)));
        assertEquals(HANDED_BACK, push(link, "Authorization: " + wrong + "\r\n"));
      }
      assertEquals(HANDED_BACK, push(link, ""));
      assertEquals(0, engine.asked.size());
    }
  }

  @Test
  void withoutTheBrokersTokenOnlyTheProbesRespond() {
    try (var api = withTokens(GatesFixture.withToken("sesame"))) {
      var open =
          api.routes().stream()
              .filter(route -> !route.method().equals("OPTIONS"))
              .filter(route -> {
                var path = route.path().replaceAll("\\{[^}]*}|<[^>]*>", "x");
                return api.withBearer(null).send(route.method(), path, "{}").status() != 401;
              })
              .map(route -> route.path())
              .sorted();
      assertEquals(List.of("/health", "/live", "/ready", "/status"), open.toList());
      assertTrue(api.get("/metrics").body().contains("secrets/broker-token"));
      for (var path : List.of("/metrics/", "/%6Detrics", "/?Action=ListQueues")) {
        assertEquals(4, api.get(path).status() / 100, path);
      }
    }
  }

  @Test
  void aLeaseRenewalTakesNoThreadAndStaysOnTheLink() throws IOException {
    var path = "/api/v1/lease/" + FixtureEngine.LEASE + "/extend";
    try (var api = withTokens(GatesFixture.OPEN);
        var link = RawConnection.link(api.port())) {
      var linked = link.send("POST " + path, "", "{\"seconds\":90}").response();
      assertEquals(200, linked.status());
      assertEquals(90, engine.asked.remove().details());
      assertEquals(linked.body(), api.post(path, "").body());
      assertEquals(400, api.post(path + "?where=x", "").status());
      assertEquals(0, api.requestsOnThreads());

      assertEquals(linked.body(), api.post(path.replace("-", "%2D"), "").body());
      assertEquals(1, api.requestsOnThreads());
      assertEquals(413, api.post(path, " ".repeat(65 * 1024)).status());
    }
  }

  @Test
  void aCachedTokenOpensNoMoreThanItsRolesDo() {
    try (var api = withTokens(SECRET)) {
      var token = Tokens.of("write-only");
      for (int i = 0; i < 2; i++) {
        assertEquals(List.of(201, 403, 403), statuses(roundTrip(api, "Authorization", token)));
      }
      var longer = roundTrip(api, "Authorization", token + "A");
      assertEquals(List.of(401, 401, 401), statuses(longer));
      assertEquals(List.of(401, 401, 401), statuses(roundTrip(api, "Accept", "*/*")));
    }
  }

  @Test
  void aLinkCarriesCachedTokensAndHandsAllOthersBack() throws IOException {
    try (var api = withTokens(SECRET);
        var link = RawConnection.link(api.port())) {
      var token = Tokens.of("write-only");
      var header = "Authorization: Bearer " + token + "\r\n";
      assertEquals(HANDED_BACK, push(link, header));
      assertEquals(201, push(api, "Authorization", token).status());
      assertEquals(STORED, push(link, header));
      assertEquals(HANDED_BACK, push(link, ""));
      assertEquals(2, engine.asked.size());
    }
  }

  @Test
  void aFetchOfKeysThatHangsHoldsUpNoOtherRequest() throws Exception {
    var asked = new CompletableFuture<Void>();
    var released = new CompletableFuture<Void>();
    var pair = Tokens.pair("Ed25519");
    var keys = Json.object();
    keys.putArray("keys").add(Tokens.jwk("e", pair.getPublic()));
    var publisher =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    publisher.createContext(
        "/",
        exchange -> {
          asked.complete(null);
          released.join();
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write(Json.bytes(keys));
          exchange.close();
        });
    publisher.start();
    var url = "http://127.0.0.1:" + publisher.getAddress().getPort();
    try (var api = withTokens(Tokens.config("auto", Tokens.SECRET, null, url))) {
      var header = Json.object().put("alg", "EdDSA").put("kid", "e");
      var token =
          Tokens.signed(header, Json.object().put("role", "admin"), null, pair.getPrivate());
      var waiting = CompletableFuture.supplyAsync(() -> push(api, "Authorization", token));
      asked.get();
      // A new connection for each selector.
      for (int i = 0; i < 8; i++) {
        try (var link = RawConnection.link(api.port())) {
          assertEquals(HANDED_BACK, push(link, "Authorization: " + token + "\r\n"));
        }
      }
      assertEquals(201, push(api, "Authorization", Tokens.of("admin")).status());
      released.complete(null);
      assertEquals(201, waiting.get().status());
      assertEquals(201, push(api, "Authorization", token).status());
      assertEquals(2, api.requestsOnThreads());
    } finally {
      released.complete(null);
      publisher.stop(0);
    }
  }

  @Test
  void corsCostsProgramsAndItsOriginNoThreadAndKeepsTheLink() throws IOException {
    try (var api = new ApiFixture(engine, false, 1 << 20, 1 << 20, ORIGIN);
        var link = RawConnection.link(api.port())) {
      for (var responses :
          List.of(roundTrip(api, "Accept", "*/*"), roundTrip(api, "Origin", ORIGIN))) {
        assertEquals(List.of(201, 200, 200), statuses(responses));
        responses.forEach(response -> assertEquals(ORIGIN, response.header(ALLOW_ORIGIN)));
      }
      assertEquals(STORED + ALLOW_ORIGIN + ": " + ORIGIN + "\r\n", push(link, ""));
      assertEquals(0, api.requestsOnThreads());

      assertEquals(403, push(api, "Origin", "https://other.example").status());
      var onThread = api.get("/health").raw().headers();
      assertEquals(List.of(ORIGIN), onThread.allValues(ALLOW_ORIGIN));
    }
  }

  private ApiFixture withTokens(AuthConfig auth) {
    var gates = new GatesFixture(engine, null, GatesFixture.switches(), auth, PayloadCipher.NONE);
    return new ApiFixture(engine, gates);
  }

  /** A push, a pop and an acknowledgement with one header. */
  private static List<ApiResponse> roundTrip(ApiFixture api, String name, String value) {
    return List.of(
        push(api, name, value),
        api.with(name, value).get("pop/queue/q"),
        api.with(name, value).post("ack", ACK));
  }

  private static ApiResponse push(ApiFixture api, String name, String value) {
    return api.with(name, value).post("push", PUSH);
  }

  private static List<Integer> statuses(List<ApiResponse> responses) {
    return responses.stream().map(ApiResponse::status).toList();
  }

  /** The count of a push over a link, or else the status and headers of its response. */
  private static String push(RawConnection link, String headers) throws IOException {
    var response = link.send("POST /api/v1/push", headers, PUSH).response();
    if (response.status() == RawConnection.HANDED_BACK) {
      return HANDED_BACK;
    }
    return response.status()
        + " "
        + (response.count() == null ? "" : response.count() + " ")
        + response.fields();
  }
}
