// The worker's loop: one pop at a time, whose jobs go to the runner.
//
// A pop fetches work for all idle handlers, and as much ahead as `Rules` allows. It carries the
// acknowledgements of the jobs that have ended.
/** @import { Handler, WorkOptions } from "./api.js" */
/** @import { PoppedMessage } from "./lease.js" */
/** @import { Pop } from "./rules.js" */
/** @import { Lane } from "./runner.js" */
/** @import { Transport } from "./transport.js" */
import { AckSender } from "./ack-sender.js";
import { QueenError, UnauthorizedError } from "./errors.js";
import { LONG_JOB_LEASES, checkHandler } from "./handlers.js";
import { Delivery, Lease } from "./lease.js";
import { Rules } from "./rules.js";
import { Runner } from "./runner.js";
import { subscribe, unsubscribe } from "./signals.js";
import { suspectSlot } from "./suspect-slot.js";
import { Backoff, nextTurn, sleep, startTimer } from "./transport.js";
import { settingsOf } from "./work-options.js";

const LONG_POLL_MS = 20_000;
const EMPTY_POLL_INTERVAL_MS = 500;
// At a stop, a pop gets this long to respond, so that jobs that are on their way can be given back.
const STOP_GRACE_MS = 1000;
const LAST_READ_MS = 20;
// After the time limit of a stop, the last acknowledgements get this long.
const LAST_ACKS_MS = 3000;

/** @param {{ queue: string }} settings */
const spanWarning = ({ queue }) =>
  `an earlier pop has given this worker's group of queue ${queue} the delivery mode span, so one job can hold up all others; to change that, declare the queue with delivery "jobs", using an admin key`;

class Worker {
  #transport;
  #settings;
  #acks;
  #rules;
  #runner;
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
    const { concurrency, batch, group, leaseSeconds } = settings;
    this.#rules = new Rules(concurrency, batch, leaseSeconds * 1000);
    this.#acks = new AckSender(transport, group || undefined, leaseSeconds, this.#rules);
    this.#runner = new Runner(transport, handler, settings, {
      acks: this.#acks,
      rules: this.#rules,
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
    this.#rules.stop();
    this.#runner.stop();
    this.#acks.hurry();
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
    let backoff = new Backoff(this.#transport);
    for (let pop = this.#rules.nextPop(this.#runner.load(0)); pop; pop = await this.#nextPop()) {
      try {
        await this.#pop(pop);
        backoff = new Backoff(this.#transport);
      } catch (error) {
        if (this.#isStopped) return;
        if (!(error instanceof QueenError)) throw error;
        if (this.#rules.isFatal(error instanceof UnauthorizedError, error.temporary)) throw error;
        await sleep(backoff.delayMs(error), this.#stopped.signal);
      }
    }
  }

  /** Resolves when a pop should leave, or with none at a stop. */
  async #nextPop() {
    const [rules, runner] = [this.#rules, this.#runner];
    const decide = () => rules.nextPop(runner.load(runner.handlers.olderThan(rules.waitLimitMs)));
    // This runs for each job, so a cheap estimate comes first.
    const isDue = () => Boolean(rules.nextPop(runner.load(0)) && decide());
    while (!this.#isStopped) {
      await this.#until(() => this.#isStopped || isDue());
      await nextTurn(); // Jobs that end at the same moment share the next pop.
      const pop = decide();
      if (pop) return pop;
    }
    return undefined;
  }

  /**
   * @param {Pop} pop
   * @param {boolean} wait
   */
  #popPath({ jobs, partitions }, wait) {
    const { queue, group, leaseSeconds } = this.#settings;
    const query = Object.entries({
      batch: jobs,
      partitions,
      leaseSeconds,
      defaultDelivery: "jobs",
      wait,
      ...(wait && { timeout: LONG_POLL_MS }),
      ...(group && { consumerGroup: group, subscriptionMode: "all" }),
    }).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
    return `pop/queue/${encodeURIComponent(queue)}?${query.join("&")}`;
  }

  /** @param {Pop} pop */
  async #pop(pop) {
    const acks = this.#acks.takeForPop(pop);
    const { untilEmpty } = this.#settings;
    const { idle } = pop;
    const mayBeLast = untilEmpty && this.#runner.isEmpty && !acks;
    if (mayBeLast) await this.#acks.flush(); // An acknowledgement can make further jobs due.
    if (mayBeLast && this.#isStopped) return;
    const wait =
      !untilEmpty && this.#rules.mayWait(pop, acks?.bytes ?? 0, Boolean(acks?.openRuns.size));
    const sentAt = performance.now();
    this.#acks.isPollWaiting = wait;
    const { result, chars } = await this.#transport
      .exchange(acks ? "POST" : "GET", this.#popPath(pop, wait), acks?.body, {
        signal: this.#hangUp.signal,
      })
      .catch((error) => {
        if (acks) this.#acks.send(acks, { repeated: true });
        throw error;
      })
      .finally(() => (this.#acks.isPollWaiting = false));
    if (acks) this.#acks.confirmed(acks);
    if (acks && !result.acknowledged.repeated) this.#acks.logRefused(result.acknowledged.refused);
    if (result?.undeclaredSpan) this.#transport.warnOnce(spanWarning(this.#settings));
    const lanes = this.#lanesOf(pop, result ?? {}, chars, sentAt);
    if (lanes.length > 0) await this.#start(lanes);
    else if (mayBeLast) this.#stop();
    else if (idle > 0 && untilEmpty) {
      await this.#until(() => this.#runner.isEmpty, EMPTY_POLL_INTERVAL_MS);
    } else if (idle > 0 && !acks) {
      await sleep(sentAt + EMPTY_POLL_INTERVAL_MS - performance.now(), this.#stopped.signal);
    }
    await sleep(this.#rules.pauseMs, this.#stopped.signal);
  }

  /**
   * Also tells the rules what the pop has brought.
   * @param {Pop} pop
   * @param {{ messages?: PoppedMessage[], prefetch?: boolean }} response
   * @param {number} sizeBytes
   * @param {number} sentAt
   * @returns {Lane[]}
   */
  #lanesOf(pop, { messages = [], prefetch = false }, sizeBytes, sentAt) {
    const ms = performance.now() - sentAt;
    const { queue, leaseSeconds } = this.#settings;
    const stopping = this.#jobsShouldEnd.signal;
    const all = messages.map((message) => new Delivery(queue, message, stopping));
    const parts = Map.groupBy(all, (each) =>
      each.mode === "shared" ? each : each.ids.partitionId,
    );
    this.#rules.popped(pop, {
      jobs: all.length,
      lanes: parts.size,
      sizeBytes,
      ms,
      allowsPrefetch: prefetch,
      hasUnordered: all.some(({ mode }) => mode === "shared"),
      hasSuspect: all.some(({ suspect }) => suspect),
    });
    this.#rules.pace(this.#transport.shortfallMs, this.#runner.handlers.completing);
    if (all.length === 0) return [];
    const lease = new Lease(this.#transport, all, leaseSeconds, sentAt);
    return Array.from(parts.values(), (deliveries) => ({
      deliveries,
      lease,
      mayWait: prefetch,
      hasEnded: false,
    }));
  }

  /**
   * Starts the lanes of a pop, and resolves when the next pop may follow.
   * @param {Lane[]} popped
   */
  async #start(popped) {
    const lanes = this.#runner.parkHeldUp(popped);
    const suspect = lanes.find(({ deliveries }) => deliveries[0].suspect);
    if (!suspect) return this.#runner.start(lanes, popped[0].mayWait);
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
