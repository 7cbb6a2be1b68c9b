package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.EdgeBench;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.EdgeFixture;
import dev.queencell.proxy.edge.ReverseProxy.Program;
import dev.queencell.proxy.features.sqs.SqsRequest;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the manual's configurations of reverse proxies, and browser requests to the proxy. */
class ReverseProxyIT extends EdgeFixture {
  private static final String PASSWORD = "password";
  private static final String POP = "/api/v1/pop/queue/orders?autoAck=true";
  private static final String LONGEST_POLL = "pop/queue/idle?wait=true&timeout=90000";

  /** More than a process holds with 1,024 open files, or nginx with Debian's 768 connections. */
  private static final int POLLS = 520;

  @RegisterExtension static final SharedService<JavaProcess> BROKER = EdgeBench.SHARED_BROKER;

  private String email;

  @BeforeAll
  static void useBroker() {
    state.useBroker(BROKER.get().awaitReady().getPort());
  }

  @BeforeEach
  void startProxy() {
    restart(Map.of("QUEENCELL_PROXY_TRUSTED_PROXIES", "127.0.0.1"));
    tenant = state.tenant("bench");
    email = "admin@" + tenant.slug() + ".example";
    state.person(tenant, email, PASSWORD);
  }

  @ParameterizedTest
  @EnumSource
  void theManualsConfigurationDoesTheDutiesOfAReverseProxy(Program program, @TempDir Path folder)
      throws Exception {
    try (var front = new ReverseProxy(program, proxy.port(), folder)) {
      assertPassesHostAndScheme(front);
      assertPassesPathAndAddress(front);
      assertHoldsLongPollsUntilTheirClientsClose(front);
    }
  }

  private void assertPassesHostAndScheme(ReverseProxy front) {
    var signedIn =
        signIn(front.client, front.host()).header("Origin", "https://" + front.host()).send();
    assertEquals(303, signedIn.status(), signedIn::text);
    assertTrue(signedIn.header("set-cookie").contains("Secure"));

    var create = SqsRequest.json("CreateQueue", "{'QueueName':'q'}");
    create.host(ReverseProxy.NAME).port(front.port);
    var signed = create.signed(front.client, SqsRequest.Pair.of(client, tenant.key()));
    var created = signed.header("X-Forwarded-Proto", "http").send();
    SqsRequest.assertServed(created);
    var url = created.json().get("QueueUrl").stringValue();
    assertTrue(url.startsWith("https://" + front.host() + "/"), url);
  }

  private void assertPassesPathAndAddress(ReverseProxy front) {
    var large =
        "{\"items\":[{\"queue\":\"a//b\",\"payload\":\"%s\"}]}".formatted("x".repeat(2 << 20));
    assertEquals(201, through(front, "POST", "push").body(large).send().status());
    var pop = through(front, "GET", "pop/queue/a%2F%2Fb?consumerGroup=g&subscriptionMode=all");
    var popped = pop.header("X-Forwarded-For", "192.0.2.1").send();
    assertEquals(2 << 20, popped.json().at("/messages/0/data").asString().length());

    var group = through(front, "GET", "consumer-groups/g").send();
    var holder = group.json().findValue("holder").toString();
    assertTrue(holder.contains(ReverseProxy.CLIENT_ADDRESS), holder);
  }

  private void assertHoldsLongPollsUntilTheirClientsClose(ReverseProxy front) throws IOException {
    var polls = new ArrayList<Socket>();
    try {
      while (polls.size() < POLLS) {
        polls.add(through(front, "GET", LONGEST_POLL).open());
      }
      awaitParked(POLLS);
      var neighbour = front.client.post("/api/v1/push").host(front.host());
      assertEquals(201, neighbour.key(state.tenant("free").key()).body(ONE).send().status());
    } finally {
      for (var poll : polls) {
        poll.close();
      }
    }
    awaitParked(0);
  }

  @Test
  @Breadth
  @Timeout(180)
  void theManualsConfigurationsOutlastTheLongestPoll(@TempDir Path folder) throws Exception {
    try (var caddy = new ReverseProxy(Program.CADDY, proxy.port(), folder);
        var nginx = new ReverseProxy(Program.NGINX, proxy.port(), folder);
        var haproxy = new ReverseProxy(Program.HAPROXY, proxy.port(), folder)) {
      var fronts = Stream.of(caddy, nginx, haproxy);
      for (var poll : fronts.map(front -> through(front, "GET", LONGEST_POLL).open()).toList()) {
        try (poll) {
          poll.setSoTimeout(0);
          assertEquals(204, EdgeClient.read(poll.getInputStream(), "GET").status());
        }
      }
    }
  }

  private EdgeClient.Call through(ReverseProxy front, String method, String path) {
    return front.client.call(method, "/api/v1/" + path).host(front.host()).key(tenant.key());
  }

  private void awaitParked(int polls) {
    Await.value(
        polls + " long polls",
        () -> EdgeBench.metric(proxy, "queencell_proxy_parked_pops"),
        parked -> parked == polls);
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
}
