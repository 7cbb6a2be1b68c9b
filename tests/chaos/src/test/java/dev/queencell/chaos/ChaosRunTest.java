package dev.queencell.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a chaos run's fault schedule and exit status in virtual time, on fake cells that fail in
 * ways that can't be provoked in a real one. {@code tests/scripts/chaos.bats} has real runs.
 */
class ChaosRunTest {
  private static final List<String> FAULTS = List.of("kill-broker", "long-cut", "switchover");

  @TempDir private Path out;
  private Cell cell = new Cell();

  /** A fake cell without a standby, which recovers a configurable time after each fault. */
  private static final class Cell implements Stage {
    final List<String> said = new ArrayList<>();
    final List<String> begun = new ArrayList<>();
    long wellAfterMs = 2_000;
    long deliversAfterMs = 4_000;
    Map<String, Integer> statusOfLoad = Map.of();
    boolean witnessPasses = true;
    boolean stopsWhileHeld;
    long witnessesStartMs;
    long firstDeliveryMs;
    private boolean isHeld;
    private long nowMs;
    private long faultEndedMs = Long.MAX_VALUE;
    private long loadEndsMs;

    @Override
    public long nowEpochMs() {
      return nowMs;
    }

    @Override
    public void sleep(long ms) {
      nowMs += ms;
    }

    @Override
    public void print(String line) {
      said.add(line.strip().replaceAll(" +", " "));
    }

    @Override
    public Optional<String> whyImpossible(String fault) {
      return Optional.of("there is no standby").filter(_ -> fault.equals("switchover"));
    }

    @Override
    public Begun begin(String fault) {
      begun.add(fault);
      faultEndedMs = nowMs;
      isHeld = !fault.startsWith("kill-");
      return new Begun("so it \"began\"", isHeld);
    }

    @Override
    public void end(String fault) {
      isHeld = false;
      faultEndedMs = nowMs;
    }

    @Override
    public boolean restartAfter(String fault) {
      return false;
    }

    @Override
    public List<String> unhealthyUnits() {
      return nowMs - faultEndedMs < wellAfterMs ? List.of("broker") : List.of();
    }

    @Override
    public void provision(int tenants) {}

    @Override
    public void startLoad(String runId, List<String> options) {
      loadEndsMs = nowMs + 1000 * Long.parseLong(options.get(options.indexOf("-duration") + 1));
    }

    @Override
    public boolean isRunning(String runId) {
      return nowMs < loadEndsMs;
    }

    @Override
    public List<Double> deliveredBySecond(String runId) {
      return LongStream.range(0, nowMs / 1000)
          .mapToObj(second -> deliversAt(second * 1000) ? 50.0 : 0.0)
          .toList();
    }

    private boolean deliversAt(long epochMs) {
      long ms = epochMs - faultEndedMs;
      boolean isStopped = ms > 0 && (ms < deliversAfterMs || (isHeld && stopsWhileHeld));
      return epochMs >= firstDeliveryMs && !isStopped;
    }

    @Override
    public void endLoads() {
      loadEndsMs = Math.min(loadEndsMs, nowMs);
    }

    @Override
    public Ended awaitLoad(String runId) {
      nowMs = Math.max(nowMs, loadEndsMs);
      return new Ended(statusOfLoad.getOrDefault(runId, 0), List.of("VERDICT: some"));
    }

    @Override
    public void startWitnesses(boolean hasTenants) {
      nowMs += witnessesStartMs;
    }

    @Override
    public List<WitnessVerdict> judgeWitnesses(long deadlineMs) {
      return List.of(new WitnessVerdict("unread", witnessPasses, "so it went"));
    }
  }

  private int run(List<String> faults, int minutes, int seed)
      throws IOException, InterruptedException {
    var plan = new ChaosPlan(faults, List.of("cloud", "order"), 50, minutes, seed, 30, 5, 7, 20);
    return new ChaosRun(plan, cell, new Events(out, 0, cell)).run();
  }

  private void assertSaid(String end) {
    assertTrue(cell.said.stream().anyMatch(line -> line.endsWith(end)), cell.said::toString);
  }

  @Test
  void eachPossibleFaultComesOnceAndItsRecoveryIsTimed() throws Exception {
    assertEquals(0, run(FAULTS, 0, 0));
    assertSaid("switchover skipped there is no standby");
    assertSaid("2 faults in 82 s: kill-broker long-cut");
    assertSaid("kill-broker well all processes are healthy 2.0 s later");
    assertSaid("kill-broker delivering messages come through 5.0 s later");
    assertSaid("long-cut ended held for 7 s");
    assertSaid("2 of 3 kinds of fault were injected; not possible here: switchover");
    assertSaid("not recovered from: none; left out: none; verdict status 0");
    var csv = Files.readAllLines(out.resolve("events.csv"));
    assertEquals("1000,kill-broker,began,,\"so it \"\"began\"\"\"", csv.get(2));
    var json = Files.readString(out.resolve("events.json"));
    assertTrue(json.contains("\"fault\":\"long-cut\",\"event\":\"well\",\"ms\":2000,"), json);
  }

  @Test
  void aCellThatStaysUnwellEndsTheRunWithOne() throws Exception {
    cell.wellAfterMs = Long.MAX_VALUE;
    assertEquals(1, run(List.of("kill-broker"), 0, 0));
    assertSaid("kill-broker not-well not healthy within 20 s: broker");
    assertSaid("not recovered from: kill-broker end; left out: none; verdict status 0");
  }

  @Test
  void aCellThatIsWellAndDeliversNothingEndsTheRunWithOne() throws Exception {
    cell.deliversAfterMs = Long.MAX_VALUE;
    assertEquals(1, run(List.of("kill-broker"), 0, 0));
    assertSaid("kill-broker not-delivering no message comes through");
  }

  @Test
  void messagesMustComeThroughWhileAForgottenTransactionLasts() throws Exception {
    assertEquals(0, run(List.of("forgotten-transaction"), 0, 0));
    assertSaid("forgotten-transaction ended held for 7 s");
    cell = new Cell();
    cell.stopsWhileHeld = true;
    assertEquals(1, run(List.of("forgotten-transaction"), 0, 0));
    assertSaid("forgotten-transaction not-delivering no message comes through");
    cell = new Cell();
    cell.stopsWhileHeld = true;
    assertEquals(0, run(List.of("long-cut"), 0, 0));
  }

  @Test
  void aFaultOfTheFixedOrderThatFindsNoTimeEndsTheRunWithOne() throws Exception {
    cell.wellAfterMs = 19_000;
    cell.deliversAfterMs = 37_000;
    assertEquals(1, run(List.of("cut", "stall", "delay"), 0, 0));
    assertSaid("not recovered from: none; left out: delay; verdict status 0");
  }

  @Test
  void slowWitnessesTakeNoTimeFromTheFaults() throws Exception {
    cell.witnessesStartMs = 80_000;
    assertEquals(0, run(FAULTS, 0, 0));
  }

  @Test
  void aSlowStartOfTheLoadsTakesNoTimeFromTheFaults() throws Exception {
    cell.firstDeliveryMs = 290_000;
    assertEquals(0, run(FAULTS, 0, 0));
    assertSaid("long-cut delivering messages come through 5.0 s later");
  }

  @Test
  void theLoadsOutlastASlowRecoveryFromTheLastFault() throws Exception {
    cell.wellAfterMs = 19_000;
    cell.deliversAfterMs = 37_000;
    assertEquals(0, run(List.of("cut", "stall"), 0, 0));
    assertSaid("stall delivering messages come through 38.0 s later");
  }

  @Test
  void theRunEndsTheLoadsAfterThePlannedTimeFromTheirFirstMessages() throws Exception {
    cell.firstDeliveryMs = 40_000;
    assertEquals(0, run(FAULTS, 0, 0));
    assertEquals(41_000 + 82_000, cell.loadEndsMs);
  }

  @Test
  void theLoadsOutlastTheLastRandomFault() throws Exception {
    cell.wellAfterMs = 19_000;
    cell.deliversAfterMs = 37_000;
    assertEquals(0, run(List.of("long-cut"), 1, 7));
    var recoveries = cell.said.stream().filter(line -> line.contains("long-cut delivering"));
    assertEquals(cell.begun.size(), recoveries.count());
  }

  @Test
  void aCellThatDeliversNothingBeyondThePlannedTimeEndsTheRunWithOne() throws Exception {
    cell.wellAfterMs = 19_000;
    cell.deliversAfterMs = Long.MAX_VALUE;
    assertEquals(1, run(List.of("standby-away", "cut"), 0, 0));
    assertSaid("cut not-delivering no message comes through");
  }

  @Test
  void aVerdictOfFailWinsOverEveryOtherFailure() throws Exception {
    cell.statusOfLoad = Map.of("chaos", 3, "chaos-order", 1);
    assertEquals(3, run(FAULTS, 0, 0));
    cell = new Cell();
    cell.witnessPasses = false;
    assertEquals(3, run(FAULTS, 0, 0));
    assertSaid("unread verdict FAIL: so it went");
  }

  @Test
  void aRunWithoutAPossibleFaultStartsNoLoad() {
    assertThrows(ChaosRun.Abort.class, () -> run(List.of("switchover"), 0, 0));
    assertFalse(cell.isRunning("chaos"));
  }

  @Test
  void aSeedDrawsTheSameFaultsAgainAndEachKindOnceBeforeAnyRepeats() throws Exception {
    var kinds = List.of("kill-proxy", "kill-broker", "cut", "stall", "delay");
    var drawn = new ArrayList<List<String>>();
    for (int seed : List.of(7, 7, 8)) {
      cell = new Cell();
      assertEquals(0, run(kinds, 3, seed));
      assertEquals(Set.copyOf(kinds), Set.copyOf(cell.begun.subList(0, kinds.size())));
      drawn.add(cell.begun);
    }
    assertEquals(drawn.get(0), drawn.get(1));
    assertNotEquals(drawn.get(0), drawn.get(2));
  }

  @Test
  void pushesThatWereConfirmedAndNotFoundAreNamedWithTheirTimes() {
    var confirmed = List.of(1000L, 2000L, 3000L, 4000L, 5000L);
    assertEquals(
        "FAIL: 5 answered, 3 missing, 1 double; lost 2 sent from 2.0 s to 3.0 s;"
            + " lost 1 sent from 5.0 s to 5.0 s",
        Witnesses.unreadVerdict(confirmed, List.of(1000L, 4000L, 4000L), 0).text());
    assertTrue(Witnesses.unreadVerdict(confirmed, confirmed, 0).passes());
    assertFalse(Witnesses.unreadVerdict(List.of(), List.of(), 0).passes());
  }
}
