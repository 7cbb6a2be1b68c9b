package dev.queencell.loader.cloud;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.client.Caller;
import dev.queencell.client.QueenTransport;
import dev.queencell.loader.LoaderMain;
import dev.queencell.loader.fixture.ModeRun;
import dev.queencell.loader.provision.BenchTenant;
import dev.queencell.loader.provision.TenantsFile;
import dev.queencell.loader.run.Interruption;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests whole runs of the load generator's cloud mode against one real broker. Each run has its own
 * queue.
 */
@Timeout(240)
class CloudAgainstBrokerIT {
  @RegisterExtension static final TestDatabase DATABASE = TestDatabase.empty();

  private static final Pattern DELIVERING = Pattern.compile("delivered [1-9]");
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir private static Path directory;
  private static JavaProcess broker;
  private static URI url;

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private final Interruption interruption = new Interruption();

  @BeforeAll
  static void start() throws IOException {
    broker = startBroker(Ports.free());
    url = broker.awaitReady();
    TenantsFile.write(
        directory.resolve("tenants.json"),
        List.of(
            new BenchTenant(0, "t0", "t0", "", "00000000-0000-4000-8000-000000000001", "", null),
            new BenchTenant(1, "t1", "t1", "", "00000000-0000-4000-8000-000000000002", "", null)));
  }

  @AfterAll
  static void stop() {
    broker.close();
  }

  private static JavaProcess startBroker(int port) {
    return JavaProcess.ofClass("dev.queencell.broker.BrokerMain")
        .env("PORT", Integer.toString(port))
        .on(DATABASE)
        .withTenants()
        .env("FILE_BUFFER_DIR", directory.resolve("spool").toString())
        .start();
  }

  private static String[] arguments(String runId, String options) {
    var mode =
        options.contains("-mode")
            ? ""
            : "-mode cloud -producers-per-tenant 2 -consumers-per-tenant 2 ";
    return ("-target broker -url %s -tenants-file %s -out %s -run-id %s -queue %s"
            + (options.contains("-senders") ? "" : " -rate 100")
            + " -partitions 3 -report 1 -drain 60 %s")
        .formatted(url, directory.resolve("tenants.json"), directory, runId, runId, mode + options)
        .split(" ", -1);
  }

  private JavaProcess load(String runId, String options) {
    var launch = JavaProcess.ofClass("dev.queencell.loader.LoaderMain");
    for (var argument : arguments(runId, options)) {
      launch.argument(argument);
    }
    return launch.start();
  }

  /** The same in this JVM; returns the exit code. */
  private int run(String runId, String options) throws InterruptedException {
    var out = new PrintStream(output, true, StandardCharsets.UTF_8);
    return new LoaderMain(Map.of(), out, out, false, interruption).run(arguments(runId, options));
  }

  private String said() {
    return output.toString(StandardCharsets.UTF_8);
  }

  private JsonNode record(String runId) throws IOException {
    return Json.mapper().readTree(Files.readAllBytes(directory.resolve(runId + ".json")));
  }

  private static String said(JavaProcess process) {
    return String.join("\n", process.output());
  }

  @Test
  void aHealthyBrokerPasses() throws IOException {
    try (var loader = load("healthy", "-duration 4 -ack-and-pop -pop-batch 5")) {
      assertEquals(0, loader.exitCode(PATIENCE), () -> said(loader));
      var record = record("healthy");
      assertEquals("PASS", record.path("verdict").asString());
      assertEquals(400, record.at("/totals/delivered").asInt());
      // Only a consumer's first pop, and one after a long poll that ended empty, goes alone.
      int alone = record.at("/totals/popRequests").asInt();
      assertTrue(2 * alone < record.at("/totals/ackRequests").asInt(), () -> said(loader));
      assertTrue(record.at("/builds/broker/version").isString());
    }
  }

  @ParameterizedTest
  @CsvSource({"span, 3", "jobs, 1"})
  void theLibrarysSendsSharePushesAndItsWorkerGetsThemAll(String delivery, int partitions)
      throws Exception {
    var run = "senders-" + delivery;
    var options = "-send -senders 16 -dedup-window 60 -duration 2 -delivery " + delivery;
    assertEquals(0, run(run, options + " -consumers-per-tenant 16"), this::said);
    var record = record(run);
    long accepted = record.at("/totals/accepted").asLong();
    long pushes = record.at("/totals/pushRequests").asLong();
    assertTrue(0 < pushes && pushes < accepted, this::said);
    assertEquals(accepted, record.at("/totals/delivered").asLong(), this::said);
    assertTrue(said().contains("VERDICT: PASS; no fixed rate"), this::said);
    assertEquals(List.of(), ModeRun.schemaProblems(directory.resolve(run + ".json")));
    try (var transport = new QueenTransport(url)) {
      var client = transport.client(new Caller("", "00000000-0000-4000-8000-000000000002", ""));
      var queue = client.queue(delivery.equals("span") ? run : run + "-jobs");
      assertEquals(0, queue.pending());
      assertEquals(partitions, queue.partitions());
    }
  }

  @ParameterizedTest
  @CsvSource({"2, 3, 4, 1, 2", "1, 2, 3, 2, 5"})
  @Breadth
  void everyFaultIsFoundThroughTheRealLeasesToo(
      int dupPush, int loseMsg, int dropAck, int swap, int cross) throws Exception {
    var run = "faulty-" + cross;
    var faults =
        "dup-push=%d,lose-msg=%d,drop-ack=%d,swap=%d,cross=%d"
            .formatted(dupPush, loseMsg, dropAck, swap, cross);
    // A swap needs pushes that were sent after a cold broker has begun to respond.
    assertEquals(
        3, run(run, "-duration 12 -rate 35 -lease-time 5 -drain 20 -fault " + faults), this::said);
    var record = record(run);
    assertEquals(dupPush + dropAck, record.path("duplicate").asInt(), this::said);
    assertEquals(loseMsg, record.path("missing").asInt(), this::said);
    assertEquals(swap, record.path("orderViolations").asInt(), this::said);
    assertEquals(cross, record.path("crossTenant").asInt(), this::said);
  }

  @ParameterizedTest
  @CsvSource({
    "killed, -lease-time 5",
    "jobs, -lease-time 3 -mode work -tenants 2 -rate 60 -pop-timeout 1000 -stuck 1 -fail-share 0.2"
        + " -partition-concurrency 3 -partition-rate 30 -ack-and-pop"
  })
  void aBrokerKilledInTheMiddleLosesNothingAndTheRunGoesOn(String runId, String options)
      throws Exception {
    var exitCode = new FutureTask<>(() -> run(runId, "-duration 200 " + options));
    Thread.ofPlatform().daemon().start(exitCode);
    try {
      Await.until("messages are delivered", PATIENCE, () -> DELIVERING.matcher(said()).find());
      broker.kill9();
      broker = startBroker(url.getPort());
      broker.awaitReady();
      int since = said().length();
      Await.until("they are again", PATIENCE, () -> DELIVERING.matcher(said()).find(since));
    } finally {
      interruption.endLoad();
    }
    assertEquals(0, exitCode.get(), this::said);
    assertEquals(List.of(), ModeRun.schemaProblems(directory.resolve(runId + ".json")));
    var record = record(runId);
    assertEquals(0, record.path("backlog").asInt(), this::said);
    assertEquals("PASS", record.path("verdict").asString());
    assertEquals(0, record.path("missing").asInt());
    assertTrue(record.at("/errors/push.refused").asInt() > 0, this::said);
  }

  @Test
  void aSignalEndsTheRunWithAPartialRecord() throws IOException {
    try (var loader = load("signalled", "-duration 600")) {
      loader.awaitLine(DELIVERING, PATIENCE);
      loader.terminate();
      assertEquals(130, loader.exitCode(PATIENCE), () -> said(loader));
      var record = record("signalled");
      assertTrue(record.path("partial").asBoolean());
      assertEquals(0, record.path("missing").asInt(), () -> said(loader));
    }
  }
}
