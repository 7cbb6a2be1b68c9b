package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static dev.queencell.broker.engine.EngineFixture.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.BrokerDatabase;
import dev.queencell.http.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A pop that is held for a fuller batch while the writer is late. The test asks the engine, because
 * the route gives a pop up by itself once the client's time is over.
 */
@Timeout(120)
class PopFillIT {
  private static final long WAIT_MS = 1000;
  private static final int CACHE_BYTES = 1 << 20;

  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  @Test
  void aHoldThatASlowCommitOutlastsEndsWithWhatIsThere() throws Exception {
    try (var cell = new EngineFixture(DATABASE, CACHE_BYTES)) {
      var options = Json.object().put("minPopWaitTime", 60_000);
      cell.engine.configure(TENANT, "held", "", "", options, false);
      cell.push("held", "p", "1");
      var request =
          PopRequests.plain(
              TENANT, "held", null, null, null, "g", 3, 1, false, WAIT_MS, 0, false, null);
      var pop = cell.engine.pop(request).result();
      Await.until(
          "the pop is held", () -> cell.engine.stats().parkedConsumers() > 0 || pop.isDone());
      long endNanos = System.nanoTime() + WAIT_MS * 1_000_000;
      Thread slowPush;
      try (var session = DATABASE.connect();
          var statement = session.createStatement()) {
        session.setAutoCommit(false);
        statement.execute("LOCK TABLE queen.partitions IN EXCLUSIVE MODE");
        slowPush = Thread.startVirtualThread(() -> cell.push("other", "p", "x"));
        Await.until("the pop's time is over", () -> System.nanoTime() - endNanos > 0);
      }
      slowPush.join();
      assertEquals(List.of("1"), texts(EngineFixture.got(pop.get())));
    }
  }
}
