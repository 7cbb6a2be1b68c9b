package dev.queencell.loader.cloud;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.loader.fixture.FixtureFaults;
import dev.queencell.loader.fixture.FixtureServer;
import dev.queencell.loader.fixture.ModeRun;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.pace.Alternation;
import dev.queencell.loader.provision.BenchTenant;
import dev.queencell.loader.provision.TenantsFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs of {@code -mode cloud -sides}, with one test server as the proxy and one as the broker. */
@Timeout(120)
class SidesModeTest {
  private final FixtureServer proxy = new FixtureServer();
  private final FixtureServer broker = new FixtureServer();
  @TempDir private Path home;

  @BeforeEach
  void provision() throws IOException {
    TenantsFile.write(
        home.resolve("tenants.json"),
        List.of(
            new BenchTenant(
                0, "t0", "t0", "c0", "00000000-0000-4000-8000-000000000000", "k", null)));
    Files.writeString(
        home.resolve("cell.env"),
        "QUEENCELL_PROXY_URL='%s'\nQUEENCELL_BROKER_URL='%s'\nQUEENCELL_PORT_PROXY_ADMIN='%d'\n"
            .formatted(proxy.url(), broker.url(), proxy.url().getPort()));
  }

  @AfterEach
  void stop() {
    proxy.close();
    broker.close();
  }

  private ModeRun run(String line) throws InterruptedException {
    var usual = "-mode cloud -rate 20 -slice-sec 1 -pop-timeout 500 -drain 30 -home " + home;
    return new ModeRun(home).run(CloudMode.OPTIONS, CloudMode::run, usual + " " + line);
  }

  @Test
  void eachSliceGoesToItsSideAndHasItsOwnLatencies() throws Exception {
    var run = run("-sides broker,proxy -duration 4");

    assertEquals(0, run.exit(), run::said);
    assertEquals(List.of(), run.schemaProblems());
    assertEquals(40, broker.pushes().size());
    assertEquals(40, proxy.pushes().size());
    var slices =
        run.record()
            .path("slices")
            .valueStream()
            .map(one ->
                one.path("side") + " " + one.path("target") + " " + one.at("/latencyMs/count"));
    int seed = Integer.parseInt(run.said().replaceFirst("(?s).* seed=(\\d+).*", "$1"));
    var ofSide = List.of("\"a\" \"broker\" 20", "\"b\" \"proxy\" 20");
    assertEquals(
        IntStream.range(0, 4).mapToObj(i -> ofSide.get(Alternation.sideOf(seed, i))).toList(),
        slices.toList());
    for (var side : List.of("a", "b")) {
      var encoded = run.record().at("/histograms/end-to-end-" + side).asString();
      assertEquals(40, Histogram.fromString(encoded).getTotalCount());
    }
  }

  @Test
  void eachSideHasItsOwnOptionsAndTheSameRate() throws Exception {
    var run = run("-sides broker,proxy -duration 4 -side-a=-push-batch=10 -side-b=-auto-ack");

    assertEquals(0, run.exit(), run::said);
    assertEquals(List.of(4, 40), List.of(broker.pushes().size(), proxy.pushes().size()));
    assertEquals(40, run.record().at("/totals/acked").asInt(), run::said);
    for (var slice : run.record().path("slices")) {
      var expected =
          slice.path("side").asString().equals("a")
              ? "target=broker push-batch=10 auto-ack=false"
              : "target=proxy push-batch=1 auto-ack=true";
      assertEquals(expected, slice.path("config").asString());
      assertEquals(20, slice.path("deliveredPerSec").asInt());
    }
  }

  @Test
  void aSliceWhoseMessagesAreNotDeliveredHasNotHeldItsRate() throws Exception {
    var run = run("-sides broker,broker -duration 2 -drain 0 -side-a=-consumers-per-tenant=0");

    var ofA =
        run.record()
            .path("slices")
            .valueStream()
            .filter(one -> one.path("side").asString().equals("a"));
    assertEquals(List.of(false), ofA.map(one -> one.path("rateHeld").asBoolean()).toList());
  }

  @Test
  void sidesThatCannotAlternateAreRefused() {
    var polls = assertThrows(BadOptionException.class, () -> run("-side-a=-pop-wait=false"));
    assertTrue(polls.getMessage().contains("can't differ in -pop-wait"), polls::getMessage);
    assertThrows(BadOptionException.class, () -> run("-side-a=-payload=64"));
    assertThrows(BadOptionException.class, () -> run("-sides proxy,proxy -side-b=-push-batch=21"));
  }

  @Test
  void aDuplicateOnTheSecondSideFailsTheRun() throws Exception {
    broker.faults().order(FixtureFaults.Kind.STORE_TWICE, 1);
    var run = run("-sides proxy,broker -duration 2");

    assertEquals("FAIL", run.record().path("verdict").asString(), run::said);
    assertEquals(1, run.record().at("/tenants/1/duplicate").asInt(), run::said);
  }

  @Test
  void tooManySlicesAndACrowdAreRefused() {
    var many =
        assertThrows(BadOptionException.class, () -> run("-sides proxy,proxy -duration 201"));
    assertTrue(many.getMessage().contains("at most 200 slices"), many::getMessage);
    assertThrows(BadOptionException.class, () -> run("-sides proxy,proxy -crowd"));
  }
}
