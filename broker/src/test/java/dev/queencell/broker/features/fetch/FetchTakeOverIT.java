package dev.queencell.broker.features.fetch;

import static dev.queencell.broker.ApiFixture.meanwhile;
import static dev.queencell.broker.StateFixture.each;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.BrokerProcessIT;
import dev.queencell.broker.FixtureEngine;
import dev.queencell.broker.OpenApi;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests reading messages by offset through a standby broker, while the active broker is killed. */
@Timeout(300)
class FetchTakeOverIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final String PUSH = "{'items':[{'queue':'q','payload':1}]}";

  private final ApiFixture document = new ApiFixture(new FixtureEngine(), true);
  private final ApiClient neighbour = OpenApi.checking(document).asNewTenant();

  /** The last reported safe time, and the offset after the records that were read since. */
  private String safeTime = "";

  private long next;

  @AfterEach
  void close() {
    document.close();
  }

  @Test
  void noMessageAppearsAtOrBelowASafeTimeThatWasReported() throws Exception {
    // The owner's clock runs a day ahead of the standby's.
    ApiFixture.engineOn(DATABASE).close();
    DATABASE.execute(
        "UPDATE queen.safe_time SET told_micros = (extract(epoch FROM now()) + 86400) * 1e6");
    try (var owner = BrokerProcessIT.startOn(DATABASE)) {
      var direct = OpenApi.checking(document).asNewTenant().at(owner.awaitReady());
      try (var standby = BrokerProcessIT.startOn(DATABASE)) {
        var client = direct.at(standby.awaitReady());
        neighbour.at(direct.url()).postOk("push", PUSH.replace("1", "'theirs'"));
        readBesidePushes(client);
        var waiting = meanwhile(() -> client.postOk("fetch", fetch(next, 30_000)));
        direct.awaitMetric("queencell_fetch_waiting", 1);
        readOn(client);
        assertTrue(Instant.parse(safeTime).isBefore(storedSafeTime()));
        assertTrue(Instant.parse(safeTime).isAfter(Instant.now().plusSeconds(80_000)));

        owner.kill9();

        client.awaitMetric("queencell_fetch_waiting", 1);
        readBesidePushes(client);
        assertEquals(40, waiting.join().at("/entries/0/records/0/offset").asInt());
        assertEquals(80, next);
        assertEquals(
            "theirs",
            each(
                neighbour.at(client.url()).postOk("fetch", fetch(0, 0)).at("/entries/0/records"),
                "payload"));
      }
    }
  }

  private static Instant storedSafeTime() {
    long micros = DATABASE.number("SELECT told_micros FROM queen.safe_time");
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  private void readBesidePushes(ApiClient client) {
    long end = next + 40;
    var producers =
        Stream.generate(() ->
                meanwhile(
                    () -> Stream.generate(() -> client.postOk("push", PUSH)).limit(10).toList()))
            .limit(4)
            .toList();
    Await.until(
        "everything is read",
        Duration.ofMinutes(2),
        () -> {
          readOn(client);
          return next == end;
        });
    producers.forEach(CompletableFuture::join);
  }

  private void readOn(ApiClient client) {
    var told = client.postOk("partitions/changed", "{'entries':[]}").get("safeTime").asString();
    assertTrue(told.compareTo(safeTime) >= 0, told + " after " + safeTime);
    for (var record : client.postOk("fetch", fetch(next, 0)).at("/entries/0/records")) {
      assertEquals(next++, record.get("offset").asLong());
      assertTrue(
          record.get("ts").asString().compareTo(safeTime) > 0, record + " after " + safeTime);
    }
    safeTime = told;
  }

  private static String fetch(long offset, int waitMs) {
    return "{'maxWaitMs':%d,'entries':[{'queue':'q','offset':%d}]}".formatted(waitMs, offset);
  }
}
