package dev.queencell.loader.throughput;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.loader.fixture.FixtureFaults;
import dev.queencell.loader.fixture.FixtureServer;
import dev.queencell.loader.fixture.ModeRun;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.platform.Interrupts;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests whole runs of the load generator's modes {@code max} and {@code openloop} against a real
 * server.
 */
@Timeout(60)
class ThroughputModeTest {
  private final FixtureServer server = new FixtureServer();
  @TempDir private Path directory;

  @AfterEach
  void stop() {
    server.close();
  }

  private ModeRun openLoop(String options) throws InterruptedException {
    return new ModeRun(directory)
        .run(
            ThroughputMode.OPENLOOP_OPTIONS,
            ThroughputMode::run,
            "-url "
                + server.url()
                + " -rate 1000 -duration 1 -partitions 20 -consumers 4 -report 1 -drain 30 "
                + options);
  }

  private ModeRun max(String options) throws InterruptedException {
    return new ModeRun(directory)
        .run(
            ThroughputMode.MAX_OPTIONS,
            ThroughputMode::run,
            "-url "
                + server.url()
                + " -duration 1 -partitions 20 -producers 4 -consumers 4 -report 1 -drain 30 "
                + options);
  }

  @Test
  void openLoopOffersItsRateAndProvesEveryMessage() throws Exception {
    var run = openLoop("-verify");

    assertEquals(0, run.exit(), run::said);
    var record = run.record();
    assertEquals("PASS", record.path("verdict").asString());
    assertEquals(1000, record.at("/totals/offered").asInt());
    assertEquals(1000, record.at("/totals/delivered").asInt(), run::said);
    assertTrue(run.said().startsWith("config mode=openloop "), run::said);
    assertEquals(List.of(), run.schemaProblems());
    assertEquals(List.of(), run.unread(), "options of the help that nothing reads");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-manual-ack",
        "-manual-ack -ack-async -ack-inflight 3 -pop-batch 10",
        "-pop-wildcard=false -consumers 3",
        "-manual-ack -pop-wildcard=false -consumers 30 -pop-wait -pop-timeout 300",
        "-pop-wait -pop-timeout 300 -pop-partitions 5",
        "-active-partitions 5 -pacers 3",
        "-dedup-window 60 -payload-fill constant",
        "-payload-fill random"
      })
  void everyWayToPopIsAccountedForAsWell(String options) throws Exception {
    var run = openLoop("-verify " + options);

    assertEquals(0, run.exit(), run::said);
    assertEquals(1000, run.record().at("/totals/delivered").asInt(), run::said);
    assertEquals(0, run.record().path("duplicate").asInt(-1), run::said);
  }

  /** Each push has ten messages for one partition, and no pop splits it. */
  @ParameterizedTest
  @CsvSource({"'', 1000, 1000", "-ack-per-partition, 20, 100"})
  void oneAckForEachPartitionCompletesAllItsMessages(String flag, int itemsMin, int itemsMax)
      throws Exception {
    var run = openLoop("-verify -manual-ack -ack-async -pop-batch 1000 -pop-partitions 5 " + flag);

    assertEquals(0, run.exit(), run::said);
    assertEquals(1000, run.record().at("/totals/acked").asInt(), run::said);
    int items = server.ackItems();
    assertTrue(items >= itemsMin && items <= itemsMax, "items: " + items);
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aLossInAThroughputRunIsFound() throws Exception {
    server.faults().order(FixtureFaults.Kind.FORGET, 1);
    var run = openLoop("-verify -drain 4");

    assertEquals(3, run.exit(), run::said);
    assertEquals(1, run.record().path("missing").asInt(), run::said);
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  @Breadth
  void faultsAreInjectedHereToo() throws Exception {
    server.leaseMs(5_000);
    var run =
        openLoop("-duration 4 -verify -manual-ack -fault dup-push=2,lose-msg=3,drop-ack=4,swap=1");

    assertEquals(3, run.exit(), run::said);
    assertEquals(6, run.record().path("duplicate").asInt(), run::said);
    assertEquals(3, run.record().path("missing").asInt(), run::said);
    assertEquals(1, run.record().path("orderViolations").asInt(), run::said);
  }

  @Test
  void withoutVerificationARunCountsAndSaysSo() throws Exception {
    var run = openLoop("");
    assertEquals(0, run.exit(), run::said);
    assertEquals("UNVERIFIED", run.record().path("verdict").asString());
    assertEquals(1000, run.record().at("/totals/delivered").asInt(), run::said);
    assertFalse(run.said().contains("missing"), run::said);
    // The header leaves out what has no effect on this run; the record keeps it.
    for (var idle : List.of(" ack-inflight=256", " fault=none", " fail-on-verify=true")) {
      assertFalse(run.said().contains(idle), run::said);
      assertTrue(run.record().path("config").asString().contains(idle), idle);
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void maxPushesAgainAsSoonAsItGetsAResponse() throws Exception {
    server.responseDelay(50);
    long beganNanos = System.nanoTime();
    var run = max("-duration 4");
    long responsesEach = (System.nanoTime() - beganNanos) / 50_000_000;

    assertEquals(0, run.exit(), run::said);
    var record = run.record();
    int requests = record.at("/totals/pushRequests").asInt();
    assertTrue(
        requests > 4 && requests <= 4 * responsesEach, () -> requests + " requests\n" + run.said());
    assertEquals(10 * requests, record.at("/totals/delivered").asInt(), run::said);
    assertEquals(List.of(), run.schemaProblems());
    assertEquals(List.of(), run.unread(), "options of the help that nothing reads");
  }

  @Test
  void maxTriesAgainWhatWasRefused() throws Exception {
    server.faults().order(FixtureFaults.Kind.REFUSE_PUSH, 2);
    var run = max("-retries 5");

    assertEquals(2, run.record().at("/errors/push.429.rate_limited").asInt(), run::said);
    assertEquals(0, run.record().at("/totals/pushFailed").asInt(), run::said);
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aDiskThatIsFullCostsTheFilesAndNotTheResult() throws Exception {
    var full = Path.of("/dev/full");
    Files.createSymbolicLink(directory.resolve("r.json.draft"), full);
    Files.createSymbolicLink(directory.resolve("r-interval.csv"), full);
    Files.createSymbolicLink(directory.resolve("r.hlog"), full);
    server.faults().order(FixtureFaults.Kind.FORGET, 1);
    var run = openLoop("-verify -drain 4");

    assertEquals(3, run.exit(), run::said);
    assertTrue(run.said().contains("VERDICT: FAIL"), run::said);
    assertTrue(run.said().contains("the record could not be written: No space left"), run::said);
    assertTrue(run.said().contains("the interval files are incomplete: No space"), run::said);
    assertTrue(run.said().contains("{\"runId\":\"r\""), "the record itself is printed");
  }

  @Test
  void aBrokerThatIsNotThereIsReportedWithoutTheNamesOfClasses() throws Exception {
    server.close();
    var run = openLoop("");
    assertEquals(1, run.exit());
    assertTrue(run.said().contains("set-up failed: POST /api/v1/configure: refused"), run::said);
    assertTrue(!run.said().matches("(?s).*(Exception|java\\.|org\\.apache).*"), run::said);
  }

  @Test
  void optionsThatContradictEachOtherAreRefusedByName() {
    for (var options :
        List.of(
            "-ack-async",
            "-ack-per-partition",
            "-active-partitions 21",
            "-ramp-sec 1",
            "-fault swap=1",
            "-verify -fault swap=1",
            "-verify -fault drop-ack=1",
            "-verify -fault cross=1")) {
      var refusal = assertThrows(BadOptionException.class, () -> openLoop(options), options);
      assertTrue(refusal.getMessage().startsWith("-"), refusal.getMessage());
    }
  }

  @Test
  void singleSendsShareRequestsAndTheirOrderIsJudged() throws Exception {
    var refusal = assertThrows(BadOptionException.class, () -> openLoop("-send -verify"));
    assertTrue(refusal.getMessage().contains("-dedup-window"), refusal.getMessage());

    var run = openLoop("-send -dedup-window 60 -push-batch 1 -manual-ack -verify");
    assertEquals(0, run.exit(), run::said);
    assertEquals(1000, run.record().at("/totals/delivered").asInt(), run::said);
    int requests = run.record().at("/totals/pushRequests").asInt();
    assertTrue(requests > 0 && requests < 1000, run::said);

    var swapped =
        openLoop("-send -dedup-window 60 -queue swapped -manual-ack -verify -fault swap=3");
    assertEquals(3, swapped.record().path("orderViolations").asInt(), swapped::said);
  }

  @Test
  void theRampsBacklogDoesNotCountAsSteadyRate() throws Exception {
    var record = stalledFor(Duration.ofMillis(1_200));
    assertEquals(40, record.path("offeredPerSec").asDouble());
    assertTrue(record.path("achievedPushPerSec").asDouble() <= 40, record::toString);
    assertTrue(record.path("deliveredPerSec").asDouble() <= 40, record::toString);
  }

  @Test
  void whatACellCatchesUpInTheDrainDoesNotCountAsSteadyRate() throws Exception {
    var record = stalledFor(Duration.ofSeconds(2));
    assertEquals(0, record.path("achievedPushPerSec").asDouble());
    assertEquals(0, record.path("deliveredPerSec").asDouble());
  }

  /** A second of ramp and a steady one, against a server that stalls from its first push on. */
  private JsonNode stalledFor(Duration stall) throws Exception {
    var slept = new FutureTask<>(() -> Interrupts.sleep(stall.toMillis()), null);
    server.onPush(() -> {
      slept.run();
      Await.until("the stall's end", slept::isDone);
    });
    var run = openLoop("-verify -rate 40 -push-batch 1 -ramp-sec 1 -duration 2");
    var record = run.record();
    assertEquals(record.at("/totals/offered"), record.at("/totals/delivered"), run::said);
    return record;
  }

  @Test
  void largePushesBeyondThePlatformThreadsLeaveWithoutWaitingForAResponse() throws Exception {
    var allUnderWay = new CountDownLatch(140);
    server.onPush(() -> {
      allUnderWay.countDown();
      Interrupts.await(() -> allUnderWay.await(50, TimeUnit.SECONDS));
    });
    var run = openLoop("-verify -push-batch 50 -rate 7000 -payload 1");
    assertEquals(0, run.exit(), run::said);
    assertEquals(7000, run.record().at("/totals/accepted").asInt(), run::said);
  }
}
