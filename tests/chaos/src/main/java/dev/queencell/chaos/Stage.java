package dev.queencell.chaos;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The environment that a fault-injection run ({@link ChaosRun}) acts on: the queue installation,
 * the load generators and the clock.
 */
interface Stage {
  /**
   * The result of injecting a fault: a description, and whether the fault lasts until {@link #end}
   * is called.
   */
  record Begun(String note, boolean isHeld) {}

  /** How a load generator's process ended: its exit status, and all its output. */
  record Ended(int status, List<String> output) {}

  long nowEpochMs();

  void sleep(long ms) throws InterruptedException;

  /** Prints a line for the person who watches. */
  void print(String line);

  /** Why the fault can't be injected here; empty when it can. */
  Optional<String> whyImpossible(String fault) throws IOException;

  Begun begin(String fault) throws IOException;

  void end(String fault) throws IOException;

  /**
   * Waits for the end of a process that the fault killed, and starts a server that stays down.
   *
   * @return whether a server was started
   */
  boolean restartAfter(String fault) throws IOException;

  /** The units that are unhealthy now. */
  List<String> unhealthyUnits() throws InterruptedException;

  /** Makes the tenants that a load through the proxy needs. */
  void provision(int tenants) throws IOException;

  /** Starts the loader under a run id. The first load is also sampled. */
  void startLoad(String runId, List<String> options) throws IOException;

  boolean isRunning(String runId);

  /** The messages that the load's consumers got, for each of its seconds so far. */
  List<Double> deliveredBySecond(String runId) throws IOException;

  /** Signals all loads to stop pushing; they drain and give their verdicts. */
  void endLoads() throws IOException;

  Ended awaitLoad(String runId) throws IOException;

  /** Starts the witnesses; their consumer through the proxy only where there are tenants. */
  void startWitnesses(boolean hasTenants) throws IOException, InterruptedException;

  /** Ends the witnesses, and waits at most {@code deadlineMs} for each. */
  List<WitnessVerdict> judgeWitnesses(long deadlineMs) throws IOException, InterruptedException;
}
