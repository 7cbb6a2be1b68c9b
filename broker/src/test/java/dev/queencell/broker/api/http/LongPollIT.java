package dev.queencell.broker.api.http;

import static dev.queencell.broker.api.http.PollingClient.payload;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.FixtureEngine;
import dev.queencell.broker.FixtureEngine.Parked;
import dev.queencell.broker.OpenApi;
import dev.queencell.broker.RawConnection;
import dev.queencell.broker.RawConnection.Response;
import dev.queencell.broker.api.http.PollingClient.Kind;
import dev.queencell.broker.api.http.PollingClient.Way;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.Slice;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests every kind of long poll on every transport: HTTP on the selector thread, a proxy's
 * multiplexed link, and HTTP on a request thread. A fake engine replaces the real one where a test
 * must withhold a result or choose its moment. Tests that wait for a deadline run all their cases
 * at once.
 */
@Timeout(120)
class LongPollIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final int LONG_SECONDS = 20;
  private static final String TEXT = "m";

  /** Larger than the buffers of a socket. */
  private static final int LARGE_BYTES = 6 << 20;

  private static OwnerEngine engine;
  private static ApiFixture api;
  private static FixtureEngine standIn;
  private static ApiFixture standInApi;
  private static ApiClient operator;

  private final List<PollingClient> clients = new ArrayList<>();

  /** A second tenant with the same queue. */
  private PollingClient neighbour;

  record Case(Kind kind, Way way) {}

  /** A long poll that waits in the fake engine. */
  private record Held(Case of, RawConnection connection, Parked pop) {}

  static List<Case> all() {
    return Stream.of(Kind.values())
        .flatMap(kind -> Stream.of(Way.values()).map(way -> new Case(kind, way)))
        .filter(each -> each.kind.isPop() || each.way == Way.THREAD)
        .toList();
  }

  static List<Case> pops() {
    return all().stream().filter(each -> each.kind.isPop()).toList();
  }

  @BeforeAll
  static void open() {
    engine = ApiFixture.engineOn(DATABASE);
    api = new ApiFixture(engine, true);
    operator = OpenApi.checking(api).asNewTenant();
    standIn = new FixtureEngine();
    standIn.calls = engine.calls();
    standInApi = new ApiFixture(standIn, true);
  }

  @AfterAll
  static void close() {
    standInApi.close();
    engine.close();
    api.close();
  }

  @AfterEach
  void noResponseKeepsItsShare() throws IOException {
    standIn.popsAreTaken = false;
    for (var client : clients) {
      client.close();
    }
    for (var responses : List.of(engine.shares().responses, standIn.shares().responses)) {
      Await.until("all shares are back", () -> responses.use().used() == 0);
    }
  }

  @ParameterizedTest
  @MethodSource("all")
  void aWaitEndsWithItsOwnTenantsMessage(Case of) throws IOException {
    var client = client(api, of);
    var poll = client.poll(TEXT, LONG_SECONDS);
    awaitWaiting(of.kind, 1);
    neighbour = client(api, of);
    neighbour.push("theirs");
    client.push(TEXT);
    assertDelivered(of, TEXT, poll.response());
    awaitWaiting(of.kind, 0);
  }

  @Test
  void aWaitEndsEmptyAtItsTime() throws IOException {
    var polls = new ArrayList<RawConnection>();
    for (var of : all()) {
      polls.add(client(api, of).poll(TEXT, 1));
    }
    for (var of : all()) {
      assertEmpty(of, polls.removeFirst().response());
    }
  }

  @Test
  void anOperatorsPauseEndsTheWaitOfEveryPop() throws Exception {
    var held = holdAll(LONG_SECONDS);
    standInApi.post("system/maintenance/pop", "{\"enabled\":true}");
    try {
      for (var each : held) {
        each.pop.gone().get(10, SECONDS);
        assertEmpty(each.of, each.connection.response());
      }
    } finally {
      standInApi.post("system/maintenance/pop", "{\"enabled\":false}");
    }
  }

  @ParameterizedTest
  @MethodSource("all")
  void aClientThatLeavesResetsOrHalfClosesWhileItWaitsTakesNothing(Case of) throws IOException {
    var client = client(api, of);
    var leaving = client.poll(TEXT, LONG_SECONDS);
    var resetting = client.poll(TEXT, LONG_SECONDS);
    var halfClosing = client.poll(TEXT, LONG_SECONDS);
    awaitWaiting(of.kind, 3);
    leaving.leave();
    awaitWaiting(of.kind, 2);
    resetting.reset();
    awaitWaiting(of.kind, 1);
    halfClosing.halfClose();
    awaitWaiting(of.kind, 0);
    client.push(TEXT);
    assertEmpty(of, halfClosing.response());
    assertDelivered(of, TEXT, client.poll(TEXT, 0).response());
  }

  @ParameterizedTest
  @MethodSource("all")
  void aPollThatHalfClosesAtOnceGetsItsMessageOrTakesNothing(Case of) throws IOException {
    var client = client(api, of);
    for (int i = 0; i < (of.kind == Kind.POP ? 10 : 3); i++) {
      client.push(TEXT + i);
      assertDeliveredOrLeft(client, of, TEXT + i, client.poll(TEXT + i, LONG_SECONDS));
    }
  }

  @ParameterizedTest
  @EnumSource
  void soDoesAPopThatAcknowledgesByItselfOrDoesNotWait(Way way) throws IOException {
    var of = new Case(Kind.POP, way);
    for (var query : List.of("wait=true&autoAck=true", "autoAck=true", "wait=false")) {
      var client = client(api, of);
      for (int i = 0; i < 10; i++) {
        client.push(TEXT + i);
        assertDeliveredOrLeft(client, of, TEXT + i, client.pop("timeout=60000&" + query));
      }
    }
  }

  @ParameterizedTest
  @MethodSource("pops")
  void aResultIsSentOnItsTransportAndCancelsNothing(Case of) throws IOException {
    long threads = standInApi.requestsOnThreads();
    var served = hold(of, LONG_SECONDS);
    FixtureEngine.serve(served.pop, item(TEXT));
    assertDelivered(of, TEXT, served.connection.response());
    var empty = hold(of, LONG_SECONDS);
    empty.pop.result().complete(PopResult.EMPTY);
    assertEmpty(of, empty.connection.response());
    assertFalse(served.pop.gone().isDone() || empty.pop.gone().isDone());
    assertEquals(of.way == Way.THREAD ? 2 : 0, standInApi.requestsOnThreads() - threads);
  }

  @ParameterizedTest
  @MethodSource("pops")
  void messagesThatCouldNotBeWrittenAreGivenBack(Case of) throws Exception {
    var large = item("x".repeat(LARGE_BYTES));
    var before = hold(of, LONG_SECONDS);
    before.connection.reset();
    FixtureEngine.serve(before.pop, large);
    before.pop.gone().get(10, SECONDS);

    var amid = hold(of, LONG_SECONDS);
    FixtureEngine.serve(amid.pop, large);
    amid.connection.awaitResponseBegun();
    assertTrue(standIn.shares().responses.use().used() > LARGE_BYTES, "the answer holds a share");
    amid.connection.reset();
    amid.pop.gone().get(10, SECONDS);
  }

  @Test
  void aPopWhoseEngineStaysSilentIsGivenUpAtItsTimeout() throws IOException {
    for (var each : holdAll(1)) {
      if (each.of.kind != Kind.RECEIVE) {
        assertEquals(975, each.pop.request().waitMs());
      }
      assertEmpty(each.of, each.connection.response());
      assertTrue(each.pop.gone().isDone(), each.of.toString());
    }
  }

  @Test
  void whatWasTakenForAPopIsDeliveredThoughItsTimeIsOver() throws Exception {
    standIn.popsAreTaken = true;
    for (var each : holdAll(1)) {
      assertTrue(each.pop.endedWaits().tryAcquire(2, 30, SECONDS), "the wait is ended again");
      FixtureEngine.serve(each.pop, item(TEXT));
      assertDelivered(each.of, TEXT, each.connection.response());
      assertFalse(each.pop.gone().isDone(), each.of.toString());
    }
  }

  private PollingClient client(ApiFixture serving, Case of) {
    clients.add(new PollingClient(serving, api, of.kind, of.way));
    return clients.getLast();
  }

  private Held hold(Case of, int seconds) throws IOException {
    var connection = client(standInApi, of).poll(TEXT, seconds);
    var pop = Await.value("the pop reaches the engine", standIn.pops::poll, any -> any != null);
    return new Held(of, connection, pop);
  }

  private List<Held> holdAll(int seconds) throws IOException {
    var held = new ArrayList<Held>();
    for (var of : pops()) {
      held.add(hold(of, seconds));
    }
    return held;
  }

  private static PushItem item(String text) {
    return new PushItem("q", "p", Slice.utf8("t"), null, Slice.utf8("\"" + payload(text) + "\""));
  }

  private static void awaitWaiting(Kind kind, int polls) {
    switch (kind) {
      case FETCH -> operator.awaitMetric("queencell_fetch_waiting", polls);
      case EPHEMERAL_POP -> operator.awaitMetric("queencell_ephemeral_waiting", polls);
      default -> Await.until(polls + " wait", () -> engine.stats().parkedConsumers() == polls);
    }
  }

  private static void assertDeliveredOrLeft(
      PollingClient client, Case of, String text, RawConnection poll) throws IOException {
    poll.halfClose();
    var response = poll.response();
    if (!response.body().contains(payload(text))) {
      assertEmpty(of, response);
      response = client.poll(text, LONG_SECONDS).response();
    }
    assertEquals(200, response.status(), response::toString);
    assertTrue(response.body().contains(payload(text)), response::toString);
  }

  private static void assertDelivered(Case of, String text, Response response) {
    assertEquals(200, response.status(), of + " " + response);
    assertTrue(response.body().contains(payload(text)), of + " " + response);
    assertTrue(response.body().contains(of.kind.firstDelivery), of + " " + response);
  }

  private static void assertEmpty(Case of, Response response) {
    assertEquals(of.kind.emptyStatus, response.status(), of + " " + response);
    assertFalse(response.body().contains(payload("")), of + " " + response);
  }
}
