// The worker's loop: one pop at a time, whose jobs go to the runner.
//
// A pop fetches work for all idle handlers, and as much ahead as `Prefetch` allows. It carries the
// acknowledgements of the jobs that have ended.
/** @import { Handler, WorkOptions } from "./api.js" */
/** @import { PoppedMessage } from "./lease.js" */
/** @import { Lane } from "./runner.js" */
/** @import { Transport } from "./transport.js" */
import { Acks } from "./acks.js";
import { QueenError, UnauthorizedError } from "./errors.js";
import { LONG_JOB_LEASES, checkHandler } from "./handlers.js";
import { Delivery, Lease } from "./lease.js";
import { Prefetch } from "./prefetch.js";
import { Runner } from "./runner.js";
import { subscribe, unsubscribe } from "./signals.js";
import { suspectSlot } from "./suspect-slot.js";
import { Backoff, nextTurn, sleep, startTimer } from "./transport.js";
import { settingsOf } from "./work-options.js";

const ORDERED_BATCH = 10;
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

/** @param {{ queue: string }} settings */
const spanWarning = ({ queue }) =>
  `an earlier pop has given this worker's group of queue ${queue} the delivery mode span, so one job can hold up all others; to change that, declare the queue with delivery "jobs", using an admin key`;

class Worker {
  #transport;
  #settings;
  #acks;
  #prefetch;
  #runner;
  #expectsOrder = false;
  #sawUnordered = false;
  /** @type {{ isMet: () => boolean, resolve: () => void } | undefined} What the loop waits for. */
  #awaited;
  #stopped = new AbortController();
  #jobsShouldEnd = new AbortController();
  #hangUp = new AbortController();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #grace;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #stopLimit;

  /**
   * @param {Transport} transport
   * @param {string} queue
   * @param {Handler<any>} handler
   * @param {WorkOptions} options
   */
  constructor(transport, queue, handler, options) {
    const settings = settingsOf(queue, options);
    checkHandler(handler);
    this.#transport = transport;
    this.#settings = settings;
    this.#acks = new Acks(transport, settings.group || undefined, settings.leaseSeconds);
    this.#prefetch = new Prefetch(settings.concurrency, settings.batch ?? undefined);
    this.#runner = new Runner(transport, handler, settings, {
      acks: this.#acks,
      prefetch: this.#prefetch,
      onChange: this.#recheck,
      onLastJob: () => this.#stop(),
    });
  }

  get allHandlersHang() {
    return this.#runner.handlers.allHang;
  }

  /** Settles after a stop, once all jobs have ended and their acknowledgements are sent. */
  async run() {
    const { signal } = this.#settings;
    if (signal?.aborted) return;
    if (signal) signal.addEventListener("abort", this.#stopInTime);
    else subscribe(this.#stopInTime);
    suspectSlot.watchers.add(this.#recheck);
    try {
      await this.#poll();
    } catch (error) {
      this.#jobsShouldEnd.abort(error);
      throw error;
    } finally {
      suspectSlot.watchers.delete(this.#recheck);
      this.#stop();
      clearTimeout(this.#grace);
      await this.#until(() => this.#runner.isEmpty);
      this.#runner.handlers.close();
      await this.#acks.flush();
      clearTimeout(this.#stopLimit);
      signal?.removeEventListener("abort", this.#stopInTime);
      unsubscribe(this.#stopInTime);
    }
  }

  #stopInTime = () => {
    this.#stop();
    this.#jobsShouldEnd.abort();
    const { stopTimeoutSeconds } = this.#settings;
    if (!stopTimeoutSeconds) return;
    this.#stopLimit = startTimer(() => {
      this.#runner.handlers.giveBackAll();
      this.#stopLimit = setTimeout(() => this.#acks.abandon(), LAST_ACKS_MS);
    }, stopTimeoutSeconds * 1000);
  };

  #stop() {
    this.#stopped.abort();
    this.#runner.stop();
    this.#grace ??= setTimeout(() => {
      // Timers run before I/O: after a blocking handler, a response may still lie unread.
      this.#grace = setTimeout(() => this.#hangUp.abort(), LAST_READ_MS);
    }, STOP_GRACE_MS);
  }

  get #isStopped() {
    return this.#stopped.signal.aborted;
  }

  /**
   * Resolves when the condition has been met, or after the time.
   * @param {() => boolean} isMet
   */
  async #until(isMet, ms = Infinity) {
    if (isMet() || ms <= 0) return;
    /** @type {PromiseWithResolvers<void>} */
    const { promise, resolve } = Promise.withResolvers();
    const timer = ms < Infinity ? startTimer(resolve, ms) : undefined;
    this.#awaited = { isMet, resolve };
    await promise;
    this.#awaited = undefined;
    clearTimeout(timer);
  }

  #recheck = () => {
    if (this.#awaited?.isMet()) this.#awaited.resolve();
  };

  async #poll() {
    const mayGoOn = () => this.#isStopped || this.#mayPop;
    let backoff = new Backoff(this.#transport);
    let hasPopped = false;
    while (!this.#isStopped) {
      try {
        await this.#pop();
        backoff = new Backoff(this.#transport);
        hasPopped = true;
      } catch (error) {
        if (this.#isStopped) return;
        // A worker that has run outlasts a suspension, or a gateway's 404 during a restart.
        const mayPass = error instanceof QueenError && (error.temporary || hasPopped);
        if (!mayPass || error instanceof UnauthorizedError) throw error;
        await sleep(backoff.delayMs(error), this.#stopped.signal);
      }
      do {
        await this.#until(mayGoOn);
        await nextTurn(); // Jobs that end at the same moment share the next pop.
      } while (!mayGoOn());
    }
  }

  /** With an empty buffer, the pop waits for a job to end, so that it carries its acknowledgement. */
  get #mayPop() {
    const { idle, buffered, held, jobsLeft } = this.#runner;
    return held < jobsLeft && (buffered === 0 ? idle > 0 : this.#prefetch.isLow(held));
  }

  #popSize() {
    const { idle, held, jobsLeft } = this.#runner;
    const wanted = this.#prefetch.wanted(idle, held);
    const lane = this.#expectsOrder && idle > 0 ? (this.#settings.batch ?? ORDERED_BATCH) : 0;
    return {
      batch: Math.min(Math.max(wanted, lane), jobsLeft - held),
      partitions: wanted < lane ? idle : wanted,
    };
  }

  /**
   * @param {{ batch: number, partitions: number }} size
   * @param {boolean} wait
   */
  #popPath(size, wait) {
    const { queue, group, leaseSeconds } = this.#settings;
    const query = Object.entries({
      ...size,
      leaseSeconds,
      defaultDelivery: "jobs",
      wait,
      ...(wait && { timeout: LONG_POLL_MS }),
      ...(group && { consumerGroup: group, subscriptionMode: "all" }),
    }).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
    return `pop/queue/${encodeURIComponent(queue)}?${query.join("&")}`;
  }

  async #pop() {
    const acks = this.#acks.takeForPop();
    const { untilEmpty } = this.#settings;
    const { idle } = this.#runner;
    const mayBeLast = untilEmpty && this.#runner.isEmpty && !acks;
    if (mayBeLast) await this.#acks.flush(); // An acknowledgement can make further jobs due.
    if (mayBeLast && this.#isStopped) return;
    const size = this.#popSize();
    const wait = idle > 0 && !untilEmpty && (acks?.bytes ?? 0) <= LONG_POLL_BODY_BYTES_MAX;
    const sentAt = performance.now();
    this.#acks.isPollWaiting = wait;
    const { result, chars } = await this.#transport
      .exchange(acks ? "POST" : "GET", this.#popPath(size, wait), acks?.body, {
        signal: this.#hangUp.signal,
      })
      .catch((error) => {
        if (acks) this.#acks.send(acks, { repeated: true });
        throw error;
      })
      .finally(() => (this.#acks.isPollWaiting = false));
    if (acks && !result.acknowledged.repeated) this.#acks.logRefused(result.acknowledged.refused);
    /** @type {PoppedMessage[]} */
    const messages = result?.messages ?? [];
    const allowsPrefetch = result?.prefetch === true;
    if (result?.undeclaredSpan) this.#transport.warnOnce(spanWarning(this.#settings));
    // A partition may have only one job, so a pop is full with one for each that it has asked for.
    this.#prefetch.popped(
      Math.min(size.batch, size.partitions),
      messages.length,
      chars,
      allowsPrefetch,
    );
    this.#pace(messages.length >= Math.max(1, idle));
    if (messages.length > 0) await this.#start(this.#lanesOf(messages, sentAt), allowsPrefetch);
    else if (mayBeLast) this.#stop();
    else if (idle > 0 && untilEmpty) {
      await this.#until(() => this.#runner.isEmpty, EMPTY_POLL_INTERVAL_MS);
    } else if (idle > 0 && !acks) {
      await sleep(sentAt + EMPTY_POLL_INTERVAL_MS - performance.now(), this.#stopped.signal);
    }
    await sleep(this.#acks.pauseMs, this.#stopped.signal);
  }

  /**
   * Near the rate limit, a pause leaves requests to producers, and lets jobs gather for a full pop.
   * Further jobs would only queue behind those whose `complete` waits for its turn, so each of these
   * extends it.
   * @param {boolean} wasFull whether the last pop had a job for each idle handler
   */
  #pace(wasFull) {
    const pauses = this.#runner.handlers.completing + (wasFull ? 1 : 2);
    this.#acks.pauseMs = Math.min(this.#transport.shortfallMs * pauses, PAUSE_MS_MAX);
  }

  /**
   * @param {PoppedMessage[]} messages
   * @param {number} poppedAt
   * @returns {Lane[]}
   */
  #lanesOf(messages, poppedAt) {
    const { queue, leaseSeconds } = this.#settings;
    const stopping = this.#jobsShouldEnd.signal;
    const all = messages.map((message) => new Delivery(queue, message, stopping));
    const lease = new Lease(this.#transport, all, leaseSeconds, poppedAt);
    // In a queue with both kinds, a pop for a whole lane could bring only jobs that must go back.
    this.#sawUnordered ||= all.some(({ mode }) => mode === "shared");
    this.#expectsOrder = !this.#sawUnordered;
    const lanes = Map.groupBy(all, (each) =>
      each.mode === "shared" ? each : each.ids.partitionId,
    );
    return Array.from(lanes.values(), (deliveries) => ({ deliveries, lease, hasEnded: false }));
  }

  /**
   * Starts the lanes of a pop, and resolves when the next pop may follow.
   * @param {Lane[]} popped
   * @param {boolean} allowsPrefetch
   */
  async #start(popped, allowsPrefetch) {
    const lanes = this.#runner.parkHeldUp(popped);
    const suspect = lanes.find(({ deliveries }) => deliveries[0].suspect);
    if (!suspect) return this.#runner.start(lanes, allowsPrefetch);
    this.#prefetch.reset();
    this.#runner.emptyBuffer();
    if (suspectSlot.isFree) {
      this.#runner.giveBack(lanes.filter((lane) => lane !== suspect));
      return suspectSlot.holdDuring(() => this.#runAlone(suspect));
    }
    this.#runner.giveBack(lanes);
    await this.#acks.flush(); // The other suspect may end the process at any moment.
    await this.#until(() => this.#isStopped || suspectSlot.isFree);
  }

  /**
   * If a suspect kills the process, no other job may lose a retry. A hung job must not block it for
   * ever.
   * @param {Lane} lane
   */
  async #runAlone(lane) {
    const leaseMs = this.#settings.leaseSeconds * 1000;
    const deadline = performance.now() + LONG_JOB_LEASES * leaseMs;
    const msLeft = () => deadline - performance.now();
    this.#transport.warn(`${lane.deliveries[0]} runs alone, because it may have crashed a worker`);
    await this.#until(() => this.#isStopped || this.#runner.running === 0, leaseMs);
    await this.#until(() => this.#isStopped || this.#runner.idle > 0, msLeft());
    if (!this.#isStopped) await this.#acks.flush();
    this.#runner.start([lane], false);
    await this.#until(() => lane.hasEnded, msLeft());
  }
}

export { Worker };
