package dev.queencell.measure.chaos;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** The cell, its loads and the time, as {@link ChaosRun} sees them. */
interface Stage {
  /** What a fault did, in words; a fault that {@code isHeld} lasts until {@link #end}. */
  record Begun(String note, boolean isHeld) {}

  /** How a load ended: its exit status, and all that it printed. */
  record Ended(int status, List<String> output) {}

  long nowEpochMs();

  void sleep(long ms) throws InterruptedException;

  /** Prints a line for the person who watches. */
  void say(String line);

  /** Why the fault can't be brought on here; empty when it can. */
  Optional<String> whyImpossible(String fault) throws IOException;

  Begun begin(String fault) throws IOException;

  void end(String fault) throws IOException;

  /**
   * Waits for the end of a process that the fault killed, and starts a server that stays down.
   *
   * @return whether a server was started
   */
  boolean restartAfter(String fault) throws IOException;

  /** The units that are not well now. */
  List<String> unwellUnits() throws InterruptedException;

  /** Makes the tenants that a load through the proxy needs. */
  void provision(int tenants) throws IOException;

  /** Starts the loader under a run id. The first load is also sampled. */
  void startLoad(String runId, List<String> options) throws IOException;

  boolean isRunning(String runId);

  /** The messages that the load's consumers got, for each of its seconds so far. */
  List<Double> deliveredBySecond(String runId) throws IOException;

  /** Tells all loads to stop pushing; they drain and give their verdicts. */
  void endLoads() throws IOException;

  Ended awaitLoad(String runId) throws IOException;

  /** Starts the witnesses; their consumer through the proxy only where there are tenants. */
  void startWitnesses(boolean hasTenants) throws IOException, InterruptedException;

  /** Ends the witnesses, and waits at most {@code deadlineMs} for each. */
  List<Verdict> judgeWitnesses(long deadlineMs) throws IOException, InterruptedException;
}
