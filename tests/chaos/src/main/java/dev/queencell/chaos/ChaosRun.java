package dev.queencell.chaos;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * One fault-injection run: starts the loads, injects one fault after another, and waits after each
 * until the queue installation is healthy and delivers again. It ends with the verdicts of the
 * loads and of the extra checking clients ({@link Witnesses}).
 *
 * <p>The run stops the loads once the planned time and the last recovery are both over. The planned
 * time counts from when all loads deliver, and limits only when a fault may begin.
 */
final class ChaosRun {
  private static final String FIRST_RUN_ID = "chaos";
  private static final int NOT_RECOVERED = 1;
  private static final int VERDICT_FAILS = 3;
  private static final int SETTLE_S = 3;
  private static final long POLL_INTERVAL_MS = 100;

  private final ChaosPlan plan;
  private final Stage stage;
  private final Events events;
  private final List<String> possible = new ArrayList<>();
  private final List<String> skipped = new ArrayList<>();
  private final List<String> leftOut = new ArrayList<>();
  private final List<String> notRecovered = new ArrayList<>();
  private final List<String> runIds = new ArrayList<>();

  /**
   * Thrown when a fault-injection run can't continue. {@code runId} names the load whose output has
   * the reason, or is empty.
   */
  static final class Abort extends RuntimeException {
    private static final long serialVersionUID = 1;
    final String runId;

    Abort(String message, String runId) {
      super(message);
      this.runId = runId;
    }
  }

  private interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  ChaosRun(ChaosPlan plan, Stage stage, Events events) {
    this.plan = plan;
    this.stage = stage;
    this.events = events;
  }

  /** Returns the exit status of {@code tests/chaos.sh}. */
  int run() throws IOException, InterruptedException {
    chooseFaults();
    int durationS = plan.durationS(possible);
    stage.print(
        plan.isRandom()
            ? "random faults for %d min, seed %d: %s"
                .formatted(plan.minutes(), plan.seed(), names(possible))
            : "%d faults in %d s: %s".formatted(possible.size(), durationS, names(possible)));
    if (plan.hasTenants()) {
      stage.provision(ChaosPlan.TENANTS);
    }
    stage.startWitnesses(plan.hasTenants());
    startLoads();
    long plannedEndEpochMs = stage.nowEpochMs() + durationS * 1000L;
    long lastBeginEpochMs = plannedEndEpochMs - ChaosPlan.TAIL_S * 1000L;
    if (plan.isRandom()) {
      runAtRandom(lastBeginEpochMs);
    } else {
      runInOrder(lastBeginEpochMs);
    }
    stage.print("the faults are over; waiting for the end of the load");
    await(plannedEndEpochMs - stage.nowEpochMs(), () -> !loadsRun());
    stage.endLoads();
    return conclude();
  }

  private void chooseFaults() throws IOException {
    for (var fault : plan.faults()) {
      var why = stage.whyImpossible(fault);
      (why.isEmpty() ? possible : skipped).add(fault);
      if (why.isPresent()) {
        events.add(fault, "skipped", why.get());
      }
    }
    if (possible.isEmpty()) {
      throw new Abort("none of these faults can be injected here", "");
    }
  }

  private void startLoads() throws IOException, InterruptedException {
    stage.print(
        "starting the loads %s, and waiting until messages come through"
            .formatted(names(plan.modes())));
    for (var mode : plan.modes()) {
      var runId = runIds.isEmpty() ? FIRST_RUN_ID : FIRST_RUN_ID + "-" + mode;
      stage.startLoad(runId, plan.loaderOptions(mode, plan.durationMaxS(possible)));
      runIds.add(runId);
    }
    await(ChaosPlan.LOAD_BEGIN_S * 1000L, () -> allDeliverSince(Map.of()) || !loadsRun());
    for (var runId : runIds) {
      if (!deliversSince(runId, 0)) {
        throw new Abort("the load " + runId + " did not begin", runId);
      }
    }
  }

  private void runInOrder(long lastBeginEpochMs) throws IOException, InterruptedException {
    for (var fault : possible) {
      if (stage.nowEpochMs() > lastBeginEpochMs || !loadsRun()) {
        leftOut.add(fault);
        events.add(fault, "left-out", "the load is over");
      } else {
        bringOn(fault, plan.holdS());
        stage.sleep(SETTLE_S * 1000L);
      }
    }
  }

  /** Every kind of fault comes once before any comes again. */
  private void runAtRandom(long lastBeginEpochMs) throws IOException, InterruptedException {
    var random = new Random(plan.seed());
    leftOut.addAll(possible);
    while (stage.nowEpochMs() < lastBeginEpochMs && loadsRun()) {
      var fault =
          leftOut.isEmpty()
              ? possible.get(random.nextInt(possible.size()))
              : leftOut.remove(random.nextInt(leftOut.size()));
      bringOn(fault, 1 + random.nextInt(2 * plan.holdS()));
      stage.sleep((1 + random.nextInt(2 * SETTLE_S)) * 1000L);
    }
    for (var fault : leftOut) {
      events.add(fault, "left-out", "the time is over");
    }
  }

  private void bringOn(String fault, int usualHoldS) throws IOException, InterruptedException {
    var begun = stage.begin(fault);
    long beganEpochMs = stage.nowEpochMs();
    events.add(fault, "began", begun.note());
    if (begun.isHeld()) {
      int holdS = plan.holdS(fault, usualHoldS);
      stage.sleep(holdS * 1000L);
      if (ChaosPlan.mustNotStopDelivery(fault)) {
        awaitDelivery(fault, secondsSoFar(), beganEpochMs);
      }
      stage.end(fault);
      events.add(fault, "ended", since(beganEpochMs), "held for " + holdS + " s");
    }
    awaitRecovery(fault);
  }

  private void awaitRecovery(String fault) throws IOException, InterruptedException {
    long endedEpochMs = stage.nowEpochMs();
    var secondsBefore = secondsSoFar();
    if (stage.restartAfter(fault)) {
      events.add(fault, "started", "it stays down after a stop; vm-cell.sh up started it");
    }
    if (!await(recoveryMs(), () -> stage.unhealthyUnits().isEmpty())) {
      notRecovered.add(fault);
      events.add(fault, "not-well", since(endedEpochMs), unhealthy());
      return;
    }
    long healthyMs = since(endedEpochMs);
    events.add(fault, "well", healthyMs, "all processes are healthy " + later(healthyMs));
    if (awaitDelivery(fault, secondsBefore, endedEpochMs) && loadsRun()) {
      long deliveringMs = since(endedEpochMs);
      events.add(fault, "delivering", deliveringMs, "messages come through " + later(deliveringMs));
    }
  }

  /** Whether all loads deliver in time, or are over by then, so that their verdicts decide. */
  private boolean awaitDelivery(String fault, Map<String, Integer> secondsBefore, long fromEpochMs)
      throws IOException, InterruptedException {
    if (await(recoveryMs(), () -> !loadsRun() || allDeliverSince(secondsBefore))) {
      return true;
    }
    notRecovered.add(fault);
    events.add(fault, "not-delivering", since(fromEpochMs), "no message comes through");
    return false;
  }

  /** How many seconds each load has reported. */
  private Map<String, Integer> secondsSoFar() throws IOException {
    var seconds = new HashMap<String, Integer>();
    for (var runId : runIds) {
      seconds.put(runId, stage.deliveredBySecond(runId).size());
    }
    return seconds;
  }

  private int conclude() throws IOException, InterruptedException {
    int worst = awaitLoads();
    for (var verdict : stage.judgeWitnesses(recoveryMs())) {
      events.add(verdict.witness(), "verdict", verdict.text());
      worst = verdict.passes() ? worst : VERDICT_FAILS;
    }
    if (!stage.unhealthyUnits().isEmpty()) {
      notRecovered.add("end");
      events.add("end", "not-well", unhealthy());
    }
    stage.print(
        "%d of %d kinds of fault were injected; not possible here: %s"
            .formatted(possible.size() - leftOut.size(), plan.faults().size(), names(skipped)));
    stage.print(
        "not recovered from: %s; left out: %s; verdict status %d"
            .formatted(names(notRecovered), names(leftOut), worst));
    boolean isComplete = notRecovered.isEmpty() && (plan.isRandom() || leftOut.isEmpty());
    return worst == 0 && !isComplete ? NOT_RECOVERED : worst;
  }

  /** The worst exit status of the loads: a verdict of FAIL is worse than any other failure. */
  private int awaitLoads() throws IOException {
    int worst = 0;
    for (var runId : runIds) {
      var ended = stage.awaitLoad(runId);
      if (ended.status() != 0 && worst != VERDICT_FAILS) {
        worst = ended.status();
      }
      var verdicts = ended.output().stream().filter(line -> line.startsWith("VERDICT"));
      var last = verdicts.reduce("", (_, line) -> line);
      events.add(runId, "verdict", "%s (status %d)".formatted(last, ended.status()));
      ended.output().stream()
          .filter(line -> line.matches("tenant [0-9]+ accepted.*"))
          .forEach(line -> stage.print("          " + line));
    }
    return worst;
  }

  private boolean loadsRun() {
    return runIds.stream().allMatch(stage::isRunning);
  }

  private boolean allDeliverSince(Map<String, Integer> secondsBefore) throws IOException {
    for (var runId : runIds) {
      if (!deliversSince(runId, secondsBefore.getOrDefault(runId, -1) + 1)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Whether the load's consumers got a message in that second or a later one. The second in which a
   * fault ends may hold messages from before the fault, so callers pass the next one.
   */
  private boolean deliversSince(String runId, int second) throws IOException {
    return stage.deliveredBySecond(runId).stream().skip(second).anyMatch(count -> count > 0);
  }

  private String unhealthy() throws InterruptedException {
    var units = stage.unhealthyUnits();
    return "not healthy within %d s: %s"
        .formatted(plan.recoveryS(), units.isEmpty() ? "healthy again just after" : names(units));
  }

  /** Whether the condition came to hold in time. */
  private boolean await(long deadlineMs, Condition condition)
      throws IOException, InterruptedException {
    long beganEpochMs = stage.nowEpochMs();
    while (!condition.holds()) {
      if (since(beganEpochMs) >= deadlineMs) {
        return false;
      }
      stage.sleep(POLL_INTERVAL_MS);
    }
    return true;
  }

  private long recoveryMs() {
    return plan.recoveryS() * 1000L;
  }

  private long since(long epochMs) {
    return stage.nowEpochMs() - epochMs;
  }

  private static String later(long ms) {
    return Events.seconds(ms) + " later";
  }

  private static String names(List<String> names) {
    return names.isEmpty() ? "none" : String.join(" ", names);
  }
}
