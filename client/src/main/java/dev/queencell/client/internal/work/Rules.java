package dev.queencell.client.internal.work;

import java.util.Arrays;

/**
 * A worker's decisions, which {@code docs/contributors/worker.md} explains. All three libraries
 * have this class. It has no I/O and no clock. Thread-safe.
 */
final class Rules {
  static final int RUN_JOBS = 10;

  private static final int WORK_AHEAD_MS = 20;
  private static final int WAIT_LIMIT_MS = 100;
  private static final int ACK_DELAY_MS = 50;

  /** Each of the three times above grows by this many round trips. */
  private static final int ROUND_TRIPS = 3;

  private static final int ROUND_TRIP_MS_MAX = 150;
  private static final int ROUND_TRIP_SAMPLES = 4;

  /** The acks of this many jobs fit into the next pop. */
  private static final int POP_JOBS_MAX = 250;

  private static final int HELD_JOBS_MAX = 500;
  private static final long HELD_BYTES_MAX = 4 << 20;
  private static final int PAUSE_MS_MAX = 4_000;

  /** No response renews the pause during a long poll, so it may be out of date. */
  private static final int POLLING_ACK_PAUSE_MS_MAX = 1_000;

  // The mean time of a job follows the recent ones, and a single very slow job is soon forgotten.
  private static final int SAMPLE_MS_MAX = 1_000;
  private static final int HISTORY_MS = 2_000;
  private static final int HISTORY_JOBS = 2_000;

  /**
   * What a worker has in hand.
   *
   * @param idle the handlers for which no job waits
   * @param active the handlers that are idle, or whose job is younger than the wait limit
   * @param buffered the jobs that wait for a handler
   * @param held the buffered jobs, and the rest of each run that has begun
   */
  record Load(int idle, int active, int buffered, int held) {}

  /**
   * What a pop asks for.
   *
   * @param idle the handlers that wait for it
   * @param carriesOpenRuns whether it takes the acks of runs that have not ended, although it then
   *     can't be a long poll
   */
  record Pop(int jobs, int partitions, int idle, boolean carriesOpenRuns) {}

  /** What a pop has brought, and how long it took. */
  record Popped(
      int jobs,
      int lanes,
      int sizeBytes,
      double ms,
      boolean allowsPrefetch,
      boolean hasUnordered,
      boolean hasSuspect) {}

  private final int handlers;
  private final int batch;
  private final long leaseMs;
  private final double[] popMs = new double[ROUND_TRIP_SAMPLES];
  private int oldestPop;
  private double roundTripsMs;
  private double pauseMs;
  private double busyMs;
  private double ended;
  private boolean isStopped;

  /** Bounds the prefetched jobs, so that a worker takes few if it is new or has misjudged them. */
  private int window;

  private long endedSinceReturn;
  private boolean sawUnordered;

  // Of the last pop: it had all that it asked for, and a job or a lane for each idle handler.
  private boolean wasFull;
  private boolean hadJobForEach;
  private boolean hadLaneForEach;

  /** The last pop that brought jobs, or null. It decides the next three. */
  private Popped last;

  private int heldMax;
  private int runsMax;
  private double runJobs = 1;

  /**
   * @param batch 0 unless the program has set one
   */
  Rules(int handlers, int batch, long leaseMs) {
    this.handlers = handlers;
    this.batch = batch;
    this.leaseMs = leaseMs;
    runsMax = handlers;
    Arrays.fill(popMs, ROUND_TRIP_MS_MAX);
  }

  /** The pop that should leave now, unless one is in flight; null for none. */
  synchronized Pop nextPop(Load load) {
    double workMs = Math.min(load.active, runsMax) * (WORK_AHEAD_MS + roundTripsMs);
    int limit = (int) Math.min(Math.min(window, heldMax), workMs * ended / Math.max(busyMs, 0.001));
    if (isStopped || (load.idle == 0 && !shouldPopAhead(load, limit))) {
      return null;
    }
    int ahead = Math.min(POP_JOBS_MAX, limit - load.held);
    return load.idle == 0
        ? new Pop(ahead, ahead, 0, true)
        : popForIdle(load.idle, Math.min(limit, heldMax - load.held));
  }

  private boolean shouldPopAhead(Load load, int limit) {
    int room = limit - load.held;
    // One full pop may just be a quiet queue's only job.
    boolean hasBacklog = wasFull && window > 1;
    boolean isWorthARequest = room > 1 || busyMs >= ended * WORK_AHEAD_MS * handlers;
    // Unless runs wait here, the running ones may be all that the queue has.
    return hasBacklog
        && room >= Math.max(1, load.held)
        && isWorthARequest
        && (load.buffered > 0 || last.hasUnordered);
  }

  /** The cell fills a pop from as few partitions as it can. */
  private Pop popForIdle(int idle, int ahead) {
    if (expectsSuspect()) {
      return new Pop(1, 1, idle, hadLaneForEach);
    }
    boolean wouldReturnRest = runJobs >= RUN_JOBS && last.allowsPrefetch;
    int least = wouldReturnRest ? Math.min(idle, RUN_JOBS) : idle;
    int jobs = Math.max(least, Math.min(POP_JOBS_MAX, Math.min(idle, runsMax) + ahead));
    int ofRuns = batch > 0 ? batch : RUN_JOBS;
    // In a queue with both kinds, a pop for whole runs could bring only jobs that must go back.
    boolean takesRuns = last != null && !sawUnordered && jobs < ofRuns && jobs <= idle * runJobs;
    return new Pop(takesRuns ? ofRuns : jobs, takesRuns ? idle : jobs, idle, hadLaneForEach);
  }

  /** Suspects come in a row, and each runs alone. */
  synchronized boolean expectsSuspect() {
    return last != null && last.hasSuspect;
  }

  synchronized void popped(Pop pop, Popped result) {
    // A partition may have only one job, so a pop is full with one for each that it has asked for.
    wasFull = result.jobs >= Math.min(pop.jobs, pop.partitions);
    hadJobForEach = result.jobs >= Math.max(1, pop.idle);
    hadLaneForEach = result.lanes >= Math.max(1, pop.idle);
    if (!result.allowsPrefetch || result.hasSuspect) {
      returned();
    } else if (wasFull) {
      window = Math.clamp(Math.min(2L * window, endedSinceReturn + 1), 1, HELD_JOBS_MAX);
    } else {
      window = Math.min(window, result.jobs);
    }
    if (result.jobs == 0) {
      return;
    }
    last = result;
    sawUnordered |= result.hasUnordered;
    long byBytes = HELD_BYTES_MAX * result.jobs / result.sizeBytes;
    heldMax = Math.clamp(batch > 0 ? Math.min(byBytes, batch - 1) : byBytes, 0, HELD_JOBS_MAX);
    runsMax = result.lanes < result.jobs ? result.lanes : handlers;
    boolean isOneLongRun = result.lanes == 1 && result.jobs >= pop.jobs && !result.hasUnordered;
    runJobs = isOneLongRun ? Double.POSITIVE_INFINITY : (double) result.jobs / result.lanes;
    popMs[oldestPop] = Math.min(ROUND_TRIP_MS_MAX, result.ms);
    oldestPop = (oldestPop + 1) % ROUND_TRIP_SAMPLES;
    roundTripsMs = ROUND_TRIPS * Arrays.stream(popMs).min().orElseThrow();
  }

  synchronized void jobEnded(double ms) {
    busyMs += Math.min(ms, SAMPLE_MS_MAX);
    ended++;
    endedSinceReturn++;
    if (busyMs > (double) HISTORY_MS * handlers || ended > HISTORY_JOBS) {
      busyMs /= 2;
      ended /= 2;
    }
  }

  /** Jobs have gone back to the cell without having run. */
  synchronized void returned() {
    window = 0;
    endedSinceReturn = 0;
  }

  /** A job that has waited this long for a handler is returned. */
  synchronized double waitLimitMs() {
    return WAIT_LIMIT_MS + roundTripsMs;
  }

  /** Whether a prefetched run starts another job, after this many in this time. */
  boolean runGoesOn(int jobs, double ms) {
    return jobs < Math.max(RUN_JOBS, batch) || ms < waitLimitMs();
  }

  /** Whether a pop with these acks is a long poll, which would hold up those of an open run. */
  boolean mayWait(Pop pop, int ackBytes, boolean hasOpenRun) {
    return pop.idle > 0 && ackBytes <= PopQuery.WAITING_BODY_BYTES_MAX && !hasOpenRun;
  }

  /** How long an ack waits for a pop to carry it, and for others to share its request. */
  synchronized double ackDelayMs(boolean keepsOrder, boolean endsLane, boolean isPollWaiting) {
    if (pauseMs > 0) {
      double ms = Math.min(2 * pauseMs, leaseMs / 4.0);
      return ACK_DELAY_MS + (isPollWaiting ? Math.min(ms, POLLING_ACK_PAUSE_MS_MAX) : ms);
    } else if (!(isPollWaiting && endsLane)) {
      return ACK_DELAY_MS + (isStopped ? 0 : roundTripsMs);
    }
    // The long poll may be waiting for this job's partition, or its place under a queue's limit.
    boolean isLimited = last != null && !last.allowsPrefetch;
    return isLimited || (keepsOrder && (runJobs > 1 || !wasFull)) ? 0 : ACK_DELAY_MS;
  }

  /**
   * Near the rate limit, a pause leaves requests to producers, and lets jobs gather for a full pop.
   * Further jobs would only queue behind those whose {@code complete} waits for its turn, so each
   * of these extends it.
   */
  synchronized void pace(double shortfallMs, int completing) {
    int pauses = isStopped ? 0 : completing + (hadJobForEach ? 1 : 2);
    pauseMs = Math.min(shortfallMs * pauses, Math.min(PAUSE_MS_MAX, leaseMs / 4.0));
  }

  /** How long the next pop waits for the sake of the rate limit. */
  synchronized double pauseMs() {
    return pauseMs;
  }

  synchronized void stop() {
    isStopped = true;
    pauseMs = 0;
  }
}
