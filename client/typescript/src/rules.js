// A worker's decisions, which docs/contributors/worker.md explains. All three libraries have this
// class. It has no I/O and no clock.

const WORK_AHEAD_MS = 20;
const WAIT_LIMIT_MS = 100;
const ACK_DELAY_MS = 50;
// Each of the three times above grows by this many round trips.
const ROUND_TRIPS = 3;
const ROUND_TRIP_MS_MAX = 150;
const ROUND_TRIP_SAMPLES = 4;

const RUN_JOBS = 10;
// The acknowledgements of this many jobs fit into the next pop.
const POP_JOBS_MAX = 250;
const HELD_JOBS_MAX = 500;
const HELD_BYTES_MAX = 4 << 20;
// The cell holds a request's body for as long as the request waits.
const LONG_POLL_BODY_BYTES_MAX = 2048;
const PAUSE_MS_MAX = 4000;
// No response renews the pause during a long poll, so it may be out of date.
const POLLING_ACK_PAUSE_MS_MAX = 1000;

// The mean time of a job follows the recent ones, and a single very slow job is soon forgotten.
const SAMPLE_MS_MAX = 1000;
const HISTORY_MS = 2000;
const HISTORY_JOBS = 2000;

/**
 * What a worker has in hand.
 * @typedef {object} Load
 * @property {number} idle the handlers for which no job waits
 * @property {number} active the handlers that are idle, or whose job is younger than the wait limit
 * @property {number} buffered the jobs that wait for a handler
 * @property {number} held the buffered jobs, and the rest of each run that has begun
 * @property {number} jobsLeft how many more jobs the worker may start
 */

/**
 * @typedef {object} Pop
 * @property {number} jobs
 * @property {number} partitions
 * @property {number} idle the handlers that wait for it
 * @property {boolean} carriesOpenRuns whether it takes the acknowledgements of runs that have not
 *   ended, although it then can't be a long poll
 */

/**
 * What a pop has brought, and how long it took.
 * @typedef {object} Popped
 * @property {number} jobs
 * @property {number} lanes
 * @property {number} sizeBytes
 * @property {number} ms
 * @property {boolean} allowsPrefetch
 * @property {boolean} hasUnordered
 * @property {boolean} hasSuspect
 */

class Rules {
  /** How long the next pop waits for the sake of the rate limit. */
  pauseMs = 0;
  /** A job that has waited this long for a handler is returned. */
  waitLimitMs = WAIT_LIMIT_MS;
  #handlers;
  #batch;
  #leaseMs;
  #isStopped = false;
  #hasPopped = false;
  /** @type {number[]} */
  #popMs = [];
  #roundTripsMs = 0;
  #busyMs = 0;
  #ended = 0;
  /** Bounds the prefetched jobs, so that a worker which is new, or has misjudged its jobs, takes few. */
  #window = 0;
  #endedSinceReturn = 0;
  #wasFull = false;
  /** The last pop had a job for each idle handler. */
  #hadJobForEach = false;
  #hadLaneForEach = false;
  #sawUnordered = false;
  /** @type {Popped | undefined} The last pop that brought jobs. It decides the next three. */
  #last;
  #heldMax = 0;
  #runsMax;
  #runJobs = 1;

  /**
   * @param {number} handlers
   * @param {number | null | undefined} batch if the program has set one
   * @param {number} leaseMs
   */
  constructor(handlers, batch, leaseMs) {
    this.#handlers = this.#runsMax = handlers;
    this.#batch = batch;
    this.#leaseMs = leaseMs;
  }

  /**
   * The pop that should leave now, unless one is in flight.
   * @param {Load} load
   * @returns {Pop | undefined}
   */
  nextPop(load) {
    const { idle, held } = load;
    const jobsMax = load.jobsLeft - held;
    if (this.#isStopped || jobsMax <= 0) return undefined;
    const limit = this.#prefetchLimit(load.active);
    if (idle === 0 && !this.#shouldPopAhead(load, limit)) return undefined;
    const ahead = Math.min(POP_JOBS_MAX, limit - held);
    const [jobs, partitions] =
      idle > 0 ? this.#sizeForIdle(idle, Math.min(limit, this.#heldMax - held)) : [ahead, ahead];
    return {
      jobs: Math.min(jobs, jobsMax),
      partitions: Math.min(partitions, jobsMax),
      idle,
      // After a pop that had too few lanes, the next will probably have to wait.
      carriesOpenRuns: idle === 0 || this.#hadLaneForEach,
    };
  }

  /** Suspects come in a row, and each runs alone. */
  expectsSuspect() {
    return this.#last?.hasSuspect ?? false;
  }

  /**
   * @param {Pop} pop
   * @param {Popped} result
   */
  popped(pop, result) {
    const { jobs, lanes } = result;
    this.#hasPopped = true;
    // A partition may have only one job, so a pop is full with one for each that it has asked for.
    this.#wasFull = jobs >= Math.min(pop.jobs, pop.partitions);
    this.#hadJobForEach = jobs >= Math.max(1, pop.idle);
    this.#hadLaneForEach = lanes >= Math.max(1, pop.idle);
    if (!result.allowsPrefetch || result.hasSuspect) this.returned();
    else if (this.#wasFull) {
      const doubled = Math.max(1, 2 * this.#window);
      this.#window = Math.min(doubled, this.#endedSinceReturn + 1, HELD_JOBS_MAX);
    } else this.#window = Math.min(this.#window, jobs);
    if (jobs === 0) return;
    this.#last = result;
    this.#sawUnordered ||= result.hasUnordered;
    const byBytes = Math.floor((HELD_BYTES_MAX * jobs) / result.sizeBytes);
    this.#heldMax = Math.min(HELD_JOBS_MAX, byBytes, (this.#batch ?? Infinity) - 1);
    this.#runsMax = lanes < jobs ? lanes : this.#handlers;
    const isOneLongRun = lanes === 1 && jobs >= pop.jobs && !result.hasUnordered;
    this.#runJobs = isOneLongRun ? Infinity : jobs / lanes;
    this.#popMs = [...this.#popMs, result.ms].slice(-ROUND_TRIP_SAMPLES);
    this.#roundTripsMs = ROUND_TRIPS * Math.min(ROUND_TRIP_MS_MAX, ...this.#popMs);
    this.waitLimitMs = WAIT_LIMIT_MS + this.#roundTripsMs;
  }

  /** @param {number} ms */
  jobEnded(ms) {
    this.#busyMs += Math.min(ms, SAMPLE_MS_MAX);
    this.#ended++;
    this.#endedSinceReturn++;
    if (this.#busyMs > HISTORY_MS * this.#handlers || this.#ended > HISTORY_JOBS) {
      this.#busyMs /= 2;
      this.#ended /= 2;
    }
  }

  /** Jobs have gone back to the cell without having run. */
  returned() {
    this.#window = this.#endedSinceReturn = 0;
  }

  /**
   * Whether a prefetched run starts another job, after this many in this time.
   * @param {number} jobs
   * @param {number} ms
   */
  runGoesOn(jobs, ms) {
    return jobs < Math.max(RUN_JOBS, this.#batch ?? 0) || ms < this.waitLimitMs;
  }

  /**
   * Whether a pop with these acknowledgements is a long poll, which would hold up those of an open run.
   * @param {Pop} pop
   * @param {number} ackBytes
   * @param {boolean} hasOpenRun
   */
  mayWait(pop, ackBytes, hasOpenRun) {
    return pop.idle > 0 && ackBytes <= LONG_POLL_BODY_BYTES_MAX && !hasOpenRun;
  }

  /**
   * How long an acknowledgement waits for a pop to carry it, and for others to share its request.
   * @param {boolean} keepsOrder
   * @param {boolean} endsLane
   * @param {boolean} isPollWaiting
   */
  ackDelayMs(keepsOrder, endsLane, isPollWaiting) {
    if (this.pauseMs > 0) {
      const mostMs = isPollWaiting ? POLLING_ACK_PAUSE_MS_MAX : Infinity;
      return ACK_DELAY_MS + Math.min(2 * this.pauseMs, this.#leaseMs / 4, mostMs);
    }
    if (!(isPollWaiting && endsLane)) {
      return ACK_DELAY_MS + (this.#isStopped ? 0 : this.#roundTripsMs);
    }
    // The long poll may be waiting for this job's partition, or for its place under a queue's limit.
    const isLimited = this.#last?.allowsPrefetch === false;
    return isLimited || (keepsOrder && (this.#runJobs > 1 || !this.#wasFull)) ? 0 : ACK_DELAY_MS;
  }

  /**
   * Near the rate limit, a pause leaves requests to producers, and lets jobs gather for a full pop.
   * Further jobs would only queue behind those whose `complete` waits for its turn, so each of these
   * extends it.
   * @param {number} shortfallMs
   * @param {number} completing
   */
  pace(shortfallMs, completing) {
    const pauses = this.#isStopped ? 0 : completing + (this.#hadJobForEach ? 1 : 2);
    this.pauseMs = Math.min(shortfallMs * pauses, PAUSE_MS_MAX, this.#leaseMs / 4);
  }

  /**
   * Whether a failed pop ends the worker. One that has run outlasts a suspension, or a gateway's 404.
   * @param {boolean} isUnauthorized
   * @param {boolean} isTemporary
   */
  isFatal(isUnauthorized, isTemporary) {
    return isUnauthorized || !(isTemporary || this.#hasPopped);
  }

  stop() {
    this.#isStopped = true;
    this.pauseMs = 0;
  }

  /** @param {number} active */
  #prefetchLimit(active) {
    const workMs = Math.min(active, this.#runsMax) * (WORK_AHEAD_MS + this.#roundTripsMs);
    const inTime = (workMs * this.#ended) / Math.max(this.#busyMs, 0.001);
    return Math.floor(Math.min(this.#window, this.#heldMax, inTime));
  }

  /**
   * The jobs, and the partitions. The cell fills a pop from as few partitions as it can.
   * @param {number} idle
   * @param {number} ahead
   */
  #sizeForIdle(idle, ahead) {
    if (this.expectsSuspect()) return [1, 1];
    const wouldReturnRest = this.#runJobs >= RUN_JOBS && this.#last?.allowsPrefetch;
    const least = wouldReturnRest ? Math.min(idle, RUN_JOBS) : idle;
    const jobs = Math.max(least, Math.min(POP_JOBS_MAX, Math.min(idle, this.#runsMax) + ahead));
    const runJobs = this.#batch ?? RUN_JOBS;
    // In a queue with both kinds, a pop for whole runs could bring only jobs that must go back.
    const takesRuns =
      this.#last && !this.#sawUnordered && jobs < runJobs && jobs <= idle * this.#runJobs;
    return takesRuns ? [runJobs, idle] : [jobs, jobs];
  }

  /**
   * @param {Load} load
   * @param {number} limit
   */
  #shouldPopAhead({ buffered, held }, limit) {
    const room = limit - held;
    // One full pop may just be a quiet queue's only job.
    const hasBacklog = this.#wasFull && this.#window > 1;
    if (!(hasBacklog && this.#last && room >= Math.max(1, held))) return false;
    const isWorthARequest =
      room > 1 || this.#busyMs >= WORK_AHEAD_MS * this.#handlers * this.#ended;
    // Unless runs wait here, the running ones may be all that the queue has.
    return isWorthARequest && (buffered > 0 || this.#last.hasUnordered);
  }
}

export { Rules };
