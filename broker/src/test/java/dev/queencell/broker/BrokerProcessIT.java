package dev.queencell.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests broker processes: start, standby, takeover and stop. */
@Timeout(180)
public class BrokerProcessIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final String MAIN = "dev.queencell.broker.BrokerMain";
  private static final Duration STOP_DEADLINE = Duration.ofSeconds(10);
  private static final String PUSH = "{\"items\":[{\"queue\":\"q\",\"payload\":\"kept\"}]}";

  /** Has a queue of the same name. All other requests here belong to the default tenant. */
  private static final UUID NEIGHBOUR = UUID.fromString("bbbbbbbb-0000-4000-8000-000000000002");

  private final HttpClient client =
      HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NORMAL).build();

  @Test
  void aStandbySendsClientsToTheOwnerAndTakesOverWhenItStops() throws Exception {
    try (var owner = start(Ports.free())) {
      var ownerUrl = owner.awaitReady();
      try (var standby = start(Ports.free())) {
        var standbyUrl = standby.awaitReady();
        assertTrue(at(standbyUrl).get("/health").body().contains("\"role\":\"standby\""));
        assertEquals(201, at(standbyUrl).post("push", PUSH).status());
        assertTrue(at(ownerUrl).get("/health").body().contains("\"role\":\"owner\""));
        var theirs = PUSH.replace("kept", "theirs");
        assertEquals(201, at(standbyUrl).as(NEIGHBOUR).post("push", theirs).status());

        owner.terminate();
        owner.exitCode(STOP_DEADLINE);
        Await.until(
            "the standby owns the database",
            () -> at(standbyUrl).get("/health").body().contains("\"role\":\"owner\""));
        var popped = at(standbyUrl).get("pop/queue/q");
        assertTrue(popped.body().contains("\"data\":\"kept\""), popped.body());
        assertEquals(204, at(standbyUrl).get("pop/queue/q").status());
        var neighbours = at(standbyUrl).as(NEIGHBOUR).get("pop/queue/q?batch=9").body();
        assertTrue(neighbours.contains("\"data\":\"theirs\""), neighbours);
        assertFalse(neighbours.contains("kept"), neighbours);
      }
    }
  }

  @Test
  void aStandbyEndsInsteadOfTakingOverADatabaseThatALaterReleaseHasMigrated() throws Exception {
    try (var owner = start(Ports.free());
        var connection = DATABASE.connect();
        var statement = connection.createStatement()) {
      owner.awaitReady();
      try (var standby = start(Ports.free())) {
        standby.awaitReady();
        statement.execute(
            """
            INSERT INTO queen.flyway_schema_history
              (installed_rank, version, description, type, script, installed_by, execution_time, success)
            VALUES (999, '999', 'later', 'SQL', 'V999__later.sql', current_user, 1, true)
            """);

        owner.terminate();

        standby.awaitLine(Pattern.compile(".*lacks migration V999 .*"), Duration.ofSeconds(60));
        assertEquals(1, standby.exitCode(Duration.ofSeconds(60)));
      } finally {
        statement.execute("DELETE FROM queen.flyway_schema_history WHERE installed_rank = 999");
      }
    }
  }

  @Test
  void theSuccessorOfAKilledBrokerOwnsAtOnceAndNeverBesideALivingOne() throws Exception {
    int port = Ports.free();
    try (var killed = start(port)) {
      var url = killed.awaitReady();
      assertEquals(201, at(url).post("push", PUSH).status());
      // The same address, but the owner lives: this one waits, and finds its port taken.
      try (var second = start(port)) {
        assertEquals(1, second.exitCode(Duration.ofSeconds(60)));
      }
      assertTrue(at(url).get("/health").body().contains("\"role\":\"owner\""));
      assertEquals(201, at(url).post("push", PUSH).status());
      killed.kill9();
      try (var leftBehind = DATABASE.connect();
          var statement = leftBehind.createStatement()) {
        // By this sign of life alone the dead one would own for another hour.
        statement.execute(
            "SELECT set_config('application_name', 'queencell-owner ' || epoch || ' '"
                + " || (extract(epoch FROM now() + interval '1 hour') * 1000)::bigint, false)"
                + " FROM queen.owner");
        takesOverAtOnce(port);
      }
    }
  }

  private void takesOverAtOnce(int port) {
    try (var next = start(port)) {
      var nextUrl = next.awaitReady();
      Await.until(
          "the successor owns",
          () -> at(nextUrl).get("/health").body().contains("\"role\":\"owner\""));
      assertEquals(201, at(nextUrl).post("push", PUSH).status());
    }
  }

  @Test
  void aParkedPopDoesNotHoldUpTheStop() throws Exception {
    try (var broker = start(Ports.free())) {
      var url = broker.awaitReady();
      var parked = at(url).sendAsync(ApiRequest.pop("idle", "wait=true&timeout=60000"));
      Await.until(
          "the pop is parked", () -> at(url).metrics().contains("queen_parked_long_polls 1.0"));
      broker.terminate();
      // The pop ends empty; the client's next poll finds another broker.
      assertEquals(204, parked.get().status());
      broker.exitCode(STOP_DEADLINE);
    }
  }

  @Test
  void badSettingsAndATakenPortEndItWithOneReason() throws Exception {
    try (var broker = JavaProcess.ofClass(MAIN).env("PORT", "x").start()) {
      assertEquals(1, broker.exitCode(Duration.ofSeconds(60)));
      var output = String.join("\n", broker.output());
      assertTrue(output.contains("PORT is 'x'; it takes a whole number"), output);
      assertFalse(output.contains("Exception"), output);
    }
    try (var taken = new ServerSocket(0)) {
      try (var broker = start(taken.getLocalPort())) {
        assertEquals(1, broker.exitCode(Duration.ofSeconds(60)));
        var output = String.join("\n", broker.output());
        assertTrue(output.contains("can't listen on 127.0.0.1:" + taken.getLocalPort()), output);
      }
    }
  }

  /** A broker with tenants, on a free port. */
  public static JavaProcess startOn(TestDatabase database) throws IOException {
    return start(database, Ports.free());
  }

  @Test
  void theWarmUpLeavesNoRowAndNoCount() throws Exception {
    try (var database = TestDatabase.standalone();
        var broker = launch(database, Ports.free()).env("QUEENCELL_WARM_UP_MS", "6000").start()) {
      var url = broker.awaitReady();
      assertEquals(201, at(url).as(NEIGHBOUR).post("push", PUSH).status());

      Await.until("the broker is warm", () -> !at(url).get("/live").body().contains("warming"));
      assertFalse(
          String.join("", broker.output()).contains("no warm-up"), broker.output()::toString);
      assertEquals(1, at(url).get("/metrics").json().at("/messages/total").asLong());
      assertEquals(1, count(database, "queen.queues"));
      assertEquals(1, count(database, "queen.segments"));
      assertEquals(0, count(database, "queen.cursors"));
      var copies =
          "pg_class WHERE relpersistence = 't' AND relkind = 'r' AND relname <> 'disk_reserve'";
      Await.until("the copies are gone", () -> count(database, copies) == 0);
      assertTrue(at(url).as(NEIGHBOUR).get("pop/queue/q").body().contains("kept"));
    }
  }

  private static long count(TestDatabase database, String from) {
    return database.number("SELECT count(*) FROM " + from);
  }

  private static JavaProcess start(int port) {
    return start(DATABASE, port);
  }

  private static JavaProcess start(TestDatabase database, int port) {
    return launch(database, port).start();
  }

  static JavaProcess.Launch launch(TestDatabase database, int port) {
    return JavaProcess.ofClass(MAIN).env("PORT", Integer.toString(port)).on(database).withTenants();
  }

  private ApiClient at(URI broker) {
    return new ApiClient(client, () -> broker);
  }
}
