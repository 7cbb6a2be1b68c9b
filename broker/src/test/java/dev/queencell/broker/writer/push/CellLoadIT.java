package dev.queencell.broker.writer.push;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.EngineSetup;
import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.storage.journal.CommitWatch;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that pushes over HTTP behind a stalled commit get the same verdict from {@link CellLoad},
 * whether their tenant has neighbours, or is alone and so gets larger commits.
 */
@Timeout(120)
class CellLoadIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final int PUSHES = 64;

  private static final SkippingHost HOST = new SkippingHost();
  private static final Stall STALL = new Stall();

  private static OwnerEngine engine;
  private static ApiFixture api;

  private final ApiClient neighbour = api.asNewTenant();

  private static final class Stall implements CommitWatch {
    volatile CompletableFuture<Void> over = CompletableFuture.completedFuture(null);

    @Override
    public void beforeSend(Commit commit) {
      over.join();
    }
  }

  private record Outcome(boolean saturated, boolean hadLargerCommits) {}

  @BeforeAll
  static void open() {
    engine = new EngineSetup(DATABASE, 64 << 20, 16 << 20).with(HOST).with(STALL).open();
    api = new ApiFixture(engine, true);
  }

  @AfterAll
  static void close() {
    engine.close();
    api.close();
  }

  @ParameterizedTest
  @CsvSource({"300, 250, false", "800, 1, true"})
  void aLoneTenantsLargerCommitsChangeNoVerdict(int batch, int payloadBytes, boolean saturated) {
    var item = "{\"queue\":\"q\",\"payload\":\"%s\"}".formatted("x".repeat(payloadBytes));
    var body = "{\"items\":[%s]}".formatted(String.join(",", Collections.nCopies(batch, item)));
    var client = api.asNewTenant();
    neighbour.push("q", "p", "from a neighbour");
    client.push("q", "p", "creates the queue");

    var beside = pushBehindAStall(client, body);
    HOST.skip(engine, Duration.ofSeconds(10));
    var alone = pushBehindAStall(client, body);

    assertEquals(saturated, beside.saturated());
    assertEquals(saturated, alone.saturated());
    assertEquals(Runtime.getRuntime().availableProcessors() > 1, alone.hadLargerCommits());
  }

  private static Outcome pushBehindAStall(ApiClient client, String body) {
    var load = new CellLoad(HOST.newCpuGauge(), () -> engine.metering().commands(CommandKind.PUSH));
    load.begin();
    var before = engine.metering().commands(CommandKind.PUSH);
    STALL.over = new CompletableFuture<>();
    var pushes = new ArrayList<CompletableFuture<?>>();
    try {
      while (pushes.size() < PUSHES) {
        pushes.add(ApiFixture.meanwhile(() -> client.post("push", body)));
        Await.until("it has arrived", () -> arrivedSince(before.admitted()) == pushes.size());
      }
      HOST.skip(Duration.ofMillis(100));
    } finally {
      STALL.over.complete(null);
    }
    pushes.forEach(CompletableFuture::join);
    var after = engine.metering().commands(CommandKind.PUSH);
    assertEquals(PUSHES, after.requests() - before.requests());
    return new Outcome(load.wasFull(), after.savedCommits() > before.savedCommits());
  }

  private static long arrivedSince(long admitted) {
    var now = engine.metering().commands(CommandKind.PUSH);
    return now.admitted() + now.waiting() - admitted;
  }
}
