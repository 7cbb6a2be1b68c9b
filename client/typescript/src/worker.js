// The worker's loop.
//
// One pop at a time fetches work for all idle handlers. Its messages are split into lanes that run
// concurrently: a lane is the jobs of a partition that keeps order, or any other job alone. Lanes
// that can't start at once are given back, so no job waits here while another worker could run it.
// The exception is a lane whose partition still has a handler running here: it is parked for a few
// seconds, and then given back.
/** @import { Ack } from "./acks.js" */
/** @import { Handler, WorkOptions } from "./api.js" */
/** @import { PoppedMessage } from "./lease.js" */
/** @import { Transport } from "./transport.js" */
import { Acks, completed, failed, givenBack, postponed } from "./acks.js";
import { Postpone, QueenError, UnauthorizedError } from "./errors.js";
import { Countdown, Handlers, checkHandler, refuseGenerator } from "./handlers.js";
import { Delivery, Lease } from "./lease.js";
import { checkNames, encode } from "./messages.js";
import { subscribe, unsubscribe } from "./signals.js";
import { Backoff, nextTurn, sleep, startTimer } from "./transport.js";

const LONG_POLL_MS = 20_000;
// The cell holds a request's body for as long as the request waits, so a larger body goes with a
// pop that does not wait.
const LONG_POLL_BODY_BYTES_MAX = 2048;
const EMPTY_POLL_INTERVAL_MS = 500;
// At a stop, a pop gets this long to respond, so that jobs that are on their way can be given back.
const STOP_GRACE_MS = 1000;
const LAST_READ_MS = 20;
// After the time limit of a stop, the last acknowledgements get this long.
const LAST_ACKS_MS = 3000;
const PAUSE_MS_MAX = 4000;
const LONG_JOB_LEASES = 5;
// A lane that was given back at once would return with the next pop.
const PARK_MS = 5000;
const COUNTS = /** @type {const} */ ([
  "concurrency",
  "batch",
  "leaseSeconds",
  "maxJobs",
  "maxOverdue",
]);
const LIMITS = /** @type {const} */ (["timeoutSeconds", "stopTimeoutSeconds"]);

/**
 * Adds the defaults. Numbers may be text, as they come from the environment.
 * @param {WorkOptions} options
 */
function checked(options) {
  checkNames(options, [...COUNTS, ...LIMITS, "group", "untilEmpty", "signal"]);
  const result = { ...options, concurrency: 1, batch: 10, leaseSeconds: 60, maxJobs: Infinity };
  for (const name of COUNTS.filter((each) => options[each] != null)) {
    const count = Number(options[name]);
    const least = name === "maxOverdue" ? 0 : 1;
    if (!Number.isInteger(count) || count < least) {
      throw new RangeError(`${name} must be an integer of at least ${least}, got ${options[name]}`);
    }
    result[name] = count;
  }
  for (const name of LIMITS.filter((each) => options[each] != null)) {
    result[name] = Number(options[name]);
    if (!(result[name] > 0)) throw new RangeError(`${name} must be above 0, got ${options[name]}`);
  }
  return { ...result, maxOverdue: result.maxOverdue ?? result.concurrency };
}

/**
 * Resolves when the lanes have ended, or after the time.
 * @param {Iterable<Promise<void>>} lanes
 * @param {number} ms
 */
function waitForLanes(lanes, ms) {
  const ended = new AbortController();
  void Promise.allSettled(lanes).then(() => ended.abort());
  return sleep(ms, ended.signal);
}

/**
 * Whether an error comes from an aborted signal. `fetch` throws the signal's reason itself, and
 * Node's own APIs throw an error that has it as its cause.
 * @param {AbortSignal} signal
 * @param {any} thrown
 */
const isCausedBy = ({ aborted, reason }, thrown) =>
  aborted && (thrown === reason || thrown?.cause === reason);

class Worker {
  #transport;
  #queue;
  #handler;
  #options;
  #acks;
  #handlers;
  #jobsLeft;
  #expectsOrder = false;
  #sawUnordered = false;
  /** @type {Set<Promise<void>>} */
  #lanes = new Set();
  /** @type {Map<Promise<void>, AbortController>} Each parked lane, and how to end its wait. */
  #parked = new Map();
  /** @type {(value?: unknown) => void} */
  #laneEnded = () => {};
  #stopped = new AbortController();
  #jobsShouldEnd = new AbortController();
  #hangUp = new AbortController();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #grace;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #stopLimit;
  /** @type {Map<Delivery, (ack: Ack) => void>} Each running job, and how to stop waiting for it. */
  #running = new Map();
  #pauseMs = 0;

  /**
   * @param {Transport} transport
   * @param {string} queue
   * @param {Handler<any>} handler
   * @param {WorkOptions} options
   */
  constructor(transport, queue, handler, options) {
    this.#options = checked(options);
    checkHandler(handler);
    this.#transport = transport;
    this.#queue = queue;
    this.#handler = handler;
    this.#acks = new Acks(transport, options.group || undefined, this.#options.leaseSeconds);
    this.#jobsLeft = this.#options.maxJobs;
    const onFreePlace = () => this.#laneEnded();
    this.#handlers = new Handlers(transport, { ...this.#options, queue, onFreePlace });
  }

  get allHandlersHang() {
    return this.#handlers.allHang;
  }

  /** Settles after a stop, once all jobs have ended and their acknowledgements are sent. */
  async run() {
    const { signal } = this.#options;
    if (signal?.aborted) return;
    if (signal) signal.addEventListener("abort", this.#stopInTime);
    else subscribe(this.#stopInTime);
    try {
      await this.#poll();
    } catch (error) {
      this.#jobsShouldEnd.abort(error);
      throw error;
    } finally {
      this.#stop();
      clearTimeout(this.#grace);
      for (const wait of this.#parked.values()) wait.abort();
      await Promise.all([...this.#lanes, ...this.#parked.keys()]);
      this.#handlers.clearAlarm();
      await this.#acks.flush();
      clearTimeout(this.#stopLimit);
      signal?.removeEventListener("abort", this.#stopInTime);
      unsubscribe(this.#stopInTime);
    }
  }

  #stopInTime = () => {
    this.#stop();
    this.#jobsShouldEnd.abort();
    const { stopTimeoutSeconds } = this.#options;
    if (!stopTimeoutSeconds) return;
    this.#stopLimit = startTimer(() => {
      for (const delivery of this.#running.keys()) {
        this.#giveUp(delivery, "the time limit of the stop", givenBack);
      }
      this.#stopLimit = setTimeout(() => this.#acks.abandon(), LAST_ACKS_MS);
    }, stopTimeoutSeconds * 1000);
  };

  #stop() {
    this.#stopped.abort();
    this.#laneEnded();
    this.#grace ??= setTimeout(() => {
      // Timers run before I/O: after a blocking handler, a response may still lie unread.
      this.#grace = setTimeout(() => this.#hangUp.abort(), LAST_READ_MS);
    }, STOP_GRACE_MS);
  }

  get #idle() {
    return Math.max(0, this.#options.concurrency - this.#lanes.size - this.#handlers.lostPlaces);
  }

  async #poll() {
    const { signal } = this.#stopped;
    let backoff = new Backoff(this.#transport);
    let hasPopped = false;
    while (!signal.aborted) {
      try {
        await this.#pop();
        backoff = new Backoff(this.#transport);
        hasPopped = true;
      } catch (error) {
        if (signal.aborted) return;
        // A worker that has run outlasts a suspension, or a gateway's 404 during a restart.
        const mayPass = error instanceof QueenError && (error.temporary || hasPopped);
        if (!mayPass || error instanceof UnauthorizedError) throw error;
        await sleep(backoff.delayMs(error), signal);
      }
      while (this.#idle === 0 && !signal.aborted) {
        await new Promise((resolve) => (this.#laneEnded = resolve));
      }
      await nextTurn(); // Jobs that end at the same moment share the next pop.
    }
  }

  /** @param {boolean} wait */
  #popPath(wait) {
    const { batch, group, leaseSeconds } = this.#options;
    const query = Object.entries({
      batch: Math.min(
        this.#expectsOrder ? Math.max(this.#idle, batch) : this.#idle,
        this.#jobsLeft,
      ),
      partitions: this.#idle,
      leaseSeconds,
      defaultDelivery: "jobs",
      wait,
      ...(wait && { timeout: LONG_POLL_MS }),
      ...(group && { consumerGroup: group, subscriptionMode: "all" }),
    }).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
    return `pop/queue/${encodeURIComponent(this.#queue)}?${query.join("&")}`;
  }

  async #pop() {
    const acks = this.#acks.takeForPop();
    const { untilEmpty } = this.#options;
    const wanted = this.#idle;
    const mayBeLast = untilEmpty && this.#lanes.size + this.#parked.size === 0 && !acks;
    if (mayBeLast) await this.#acks.flush(); // An acknowledgement can make further jobs due.
    if (mayBeLast && this.#stopped.signal.aborted) return;
    const path = this.#popPath(!untilEmpty && encode(acks).length <= LONG_POLL_BODY_BYTES_MAX);
    const { signal } = this.#hangUp;
    const sentAt = performance.now();
    let result;
    try {
      result = await this.#transport.attempt(acks ? "POST" : "GET", path, acks, { signal });
    } catch (error) {
      if (acks) this.#acks.send(acks, { repeated: true });
      throw error;
    }
    if (acks && !result.acknowledged.repeated) this.#acks.logRefused(result.acknowledged.refused);
    /** @type {PoppedMessage[]} */
    const messages = result?.messages ?? [];
    // Near the rate limit, a pause leaves requests to producers, and lets jobs gather for a full pop.
    // Further jobs would only queue behind those whose `complete` waits for its turn, so each of
    // these extends it.
    const completing = [...this.#running.keys()].filter((each) => each.transaction).length;
    const pauseMs =
      this.#transport.shortfallMs * (completing + (messages.length >= wanted ? 1 : 2));
    this.#pauseMs = Math.min(pauseMs, PAUSE_MS_MAX);
    if (messages.length > 0) await this.#start(messages, sentAt);
    else if (mayBeLast) this.#stop();
    else if (untilEmpty) {
      await waitForLanes([...this.#lanes, ...this.#parked.keys()], EMPTY_POLL_INTERVAL_MS);
    } else if (!acks) {
      await sleep(sentAt + EMPTY_POLL_INTERVAL_MS - performance.now(), this.#stopped.signal);
    }
    await sleep(this.#pauseMs, this.#stopped.signal);
  }

  /**
   * The lanes of a pop, with suspects first.
   * @param {Delivery[]} deliveries
   */
  #split(deliveries) {
    // In a queue with both kinds, a pop for a whole lane could bring only jobs that must go back.
    this.#sawUnordered ||= deliveries.some(({ mode }) => mode === "shared");
    this.#expectsOrder = !this.#sawUnordered;
    const lanes = Map.groupBy(deliveries, (each) =>
      each.mode === "shared" ? each : each.ids.partitionId,
    );
    return [...lanes.values()].sort((a, b) => Number(b[0].suspect) - Number(a[0].suspect));
  }

  /**
   * Starts the lanes of a pop, and resolves when the next pop may follow.
   * @param {PoppedMessage[]} messages
   * @param {number} poppedAt
   */
  async #start(messages, poppedAt) {
    const { leaseSeconds } = this.#options;
    const stopping = this.#jobsShouldEnd.signal;
    const deliveries = messages.map((message) => new Delivery(this.#queue, message, stopping));
    const lease = new Lease(this.#transport, deliveries, leaseSeconds, poppedAt);
    const stragglers = this.#handlers.stragglers();
    const lanes = [];
    const parked = [];
    for (const lane of this.#split(deliveries)) {
      const straggler = stragglers.get(lane[0].ids.partitionId);
      if (straggler) parked.push(this.#park(lane, straggler));
      else lanes.push(lane);
    }
    const suspect = lanes[0]?.[0].suspect;
    // There are also too many lanes if the pop expected order, and got jobs without it.
    for (const lane of lanes.splice(suspect ? 1 : this.#idle)) {
      this.#settle(lane, lane.map(givenBack));
    }
    const running = lanes.map((lane) => {
      const run = suspect ? this.#runAlone(lane, lease) : this.#runLane(lane, lease);
      const task = run.finally(() => {
        this.#lanes.delete(task);
        this.#laneEnded();
      });
      this.#lanes.add(task);
      return task;
    });
    void Promise.all([...running, ...parked]).finally(() => lease.close());
    if (suspect) await waitForLanes(running, LONG_JOB_LEASES * leaseSeconds * 1000);
  }

  /**
   * @param {Delivery[]} lane
   * @param {Promise<unknown>} straggler
   */
  #park(lane, straggler) {
    this.#transport.warnOnce(
      `a partition of queue ${this.#queue} waits for a handler that has lost its job`,
    );
    const wait = new AbortController();
    void straggler.then(() => wait.abort());
    const task = sleep(PARK_MS, wait.signal).then(() => {
      this.#parked.delete(task);
      this.#settle(lane, lane.map(givenBack));
    });
    this.#parked.set(task, wait);
    return task;
  }

  /**
   * If a suspect kills the process, no other job may lose a retry. A hung job must not block it for
   * ever.
   * @param {Delivery[]} lane
   * @param {Lease} lease
   */
  async #runAlone(lane, lease) {
    this.#transport.warn(`${lane[0]} runs alone, because it may have crashed a worker`);
    await waitForLanes(this.#lanes, this.#options.leaseSeconds * 1000);
    if (!this.#stopped.signal.aborted) await this.#acks.flush();
    await this.#runLane(lane, lease);
  }

  /**
   * Runs jobs in order until one is not completed, and gives back the rest.
   *
   * A `span` queue gets a lane's acknowledgements in one request, because only then does the cell
   * count each job's retries separately. In such a queue an acknowledgement covers the earlier
   * jobs, and a failure the later ones.
   * @param {Delivery[]} lane
   * @param {Lease} lease
   */
  async #runLane(lane, lease) {
    const isSpan = lane[0].mode === "span";
    /** @type {Ack[]} */
    let acks = [];
    for (const [index, delivery] of lane.entries()) {
      if (index > 0) await nextTurn(); // Renewals and signals get a turn between synchronous handlers.
      const ack = await this.#runJob(delivery, lease);
      acks = delivery.committed ? [] : [...acks, ack];
      // The handler may still run, so the next job must not start.
      if (delivery.committed && delivery.job.signal.aborted) lane[index + 1]?.lost.abort();
      if (!delivery.committed && ack.status !== "completed") {
        if (!isSpan) acks.push(...lane.slice(index + 1).map(givenBack));
        break;
      }
      if (!isSpan) this.#settle([delivery], acks.splice(0));
    }
    this.#settle(lane, acks);
  }

  /**
   * @param {Delivery} delivery
   * @param {Lease} lease
   * @returns {Promise<Ack>}
   */
  async #runJob(delivery, lease) {
    const { job } = delivery;
    if (this.#stopped.signal.aborted || job.signal.aborted || !lease.isValid())
      return givenBack(delivery);
    if (--this.#jobsLeft === 0) this.#stop();
    delivery.timeLimit = this.#watch(delivery);
    try {
      return await new Promise((resolve, reject) => {
        this.#running.set(delivery, resolve);
        this.#handlers.track(delivery, this.#invoke(delivery)).then(resolve, reject);
      });
    } finally {
      this.#running.delete(delivery);
      delivery.timeLimit?.pause();
      delivery.timeLimit = undefined;
    }
  }

  /** @param {Delivery} delivery */
  #watch(delivery) {
    const { timeoutSeconds, leaseSeconds } = this.#options;
    const seconds = timeoutSeconds ?? LONG_JOB_LEASES * leaseSeconds;
    return new Countdown(() => {
      delivery.timeLimit = undefined;
      if (timeoutSeconds) return this.#giveUp(delivery, `its time limit of ${seconds} s`, failed);
      this.#transport.warn(
        `${delivery} is still running after ${seconds} s; timeoutSeconds sets a time limit`,
      );
    }, seconds * 1000);
  }

  /**
   * @param {Delivery} delivery
   * @param {string} limit
   * @param {(delivery: Delivery, error: unknown) => Ack} ackOf
   */
  #giveUp(delivery, limit, ackOf) {
    const error = new DOMException(`the job exceeded ${limit}`, "TimeoutError");
    this.#transport.warn(`${delivery} exceeded ${limit}`);
    this.#handlers.markOverdue(delivery);
    this.#running.get(delivery)?.(ackOf(delivery, String(error)));
    delivery.lost.abort(error);
  }

  /** @param {Delivery} delivery */
  async #invoke(delivery) {
    const { job } = delivery;
    try {
      refuseGenerator(await this.#handler.call(undefined, job));
      // If the handler did not await `complete`, an acknowledgement could overtake it and lose its results.
      await delivery.transaction;
      return completed(delivery);
    } catch (error) {
      if (error instanceof Postpone) return postponed(delivery, error);
      if (isCausedBy(this.#jobsShouldEnd.signal, error)) return postponed(delivery, new Postpone());
      this.#transport.warn(`${delivery} failed`, error);
      return job.signal.aborted ? givenBack(delivery) : failed(delivery, error);
    }
  }

  /**
   * @param {Delivery[]} deliveries
   * @param {Ack[]} acks
   */
  #settle(deliveries, acks) {
    for (const each of deliveries) each.acknowledged = true;
    this.#acks.add(acks, this.#pauseMs);
  }
}

export { Worker };
