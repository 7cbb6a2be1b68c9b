// A worker's running handlers.
//
// A handler can't be forced to end. One that outlasts its time limit is overdue: its job has
// failed, but it still holds the application's connections. So only `maxOverdue` of them stop
// counting towards `concurrency`.
/** @import { Ack } from "./acks.js" */
/** @import { Handler } from "./api.js" */
/** @import { Delivery } from "./lease.js" */
/** @import { Transport } from "./transport.js" */
/** @import { Settings } from "./work-options.js" */
import { completed, failed, givenBack, postponed } from "./acks.js";
import { PayloadTooLargeError, PermanentFailure, Postpone } from "./errors.js";
import { logFailure } from "./failures.js";
import { startTimer } from "./transport.js";

const LONG_JOB_LEASES = 5;
// An overdue handler gets this long to react to its signal before it counts as hung.
const HANG_MS = 3000;
const ALARM_INTERVAL_MS = 60_000;

/**
 * Refuses a generator function, and the generator that a wrapper around one returns.
 * @param {any} handlerOrResult
 */
function refuseGenerator(handlerOrResult) {
  if (/^\[object (Async)?Generator/.test(Object.prototype.toString.call(handlerOrResult))) {
    throw new TypeError("the handler is a generator, whose code would never run; remove its *");
  }
}

/** @param {unknown} handler */
function checkHandler(handler) {
  if (typeof handler !== "function") throw new TypeError("the handler must be a function");
  refuseGenerator(handler);
}

/** A timer that can be paused. */
class Countdown {
  #action;
  #leftMs;
  #resumedAt = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /**
   * @param {() => void} action
   * @param {number} ms
   */
  constructor(action, ms) {
    this.#action = action;
    this.#leftMs = ms;
    this.resume();
  }

  pause() {
    clearTimeout(this.#timer);
    this.#leftMs -= performance.now() - this.#resumedAt;
  }

  resume() {
    this.#resumedAt = performance.now();
    this.#timer = startTimer(this.#action, Math.max(0, this.#leftMs));
  }
}

/**
 * Whether an error is this one, or has it as its cause, as the errors of Node's own APIs have the
 * reason of an aborted signal.
 * @param {unknown} cause
 * @param {any} thrown
 */
const isCausedBy = (cause, thrown) =>
  cause !== undefined && (thrown === cause || thrown?.cause === cause);

/** @param {Error} refusal of `complete`, which every retry would get too */
function incurable(refusal) {
  const advice =
    refusal instanceof PayloadTooLargeError
      ? "Make the follow-ups smaller, or send them before it in pages with sendMany, with fixed transaction ids"
      : "Correct the call, and replay the job";
  return new PermanentFailure(`no retry can cure this complete: ${refusal.message}. ${advice}`, {
    cause: refusal,
  });
}

class Handlers {
  allHang = false;
  #transport;
  #handler;
  #settings;
  #onRelease;
  /** @type {Map<Delivery, (ack: Ack) => void>} Each running job, and how to stop waiting for it. */
  #awaited = new Map();
  /** @type {Set<Delivery>} The jobs whose handlers occupy a partition that keeps order. */
  #occupying = new Set();
  /** @type {Set<Delivery>} */
  #overdue = new Set();
  /** @type {ReturnType<typeof setTimeout> | undefined} It also keeps the process alive. */
  #alarm;
  /** @type {ReturnType<typeof setTimeout> | undefined} One timer serves all jobs. */
  #longJobCheck;

  /**
   * @param {Transport} transport
   * @param {Handler<any>} handler
   * @param {Settings} settings
   * @param {() => void} onRelease called when a handler that has lost its job frees its place or
   *   its partition
   */
  constructor(transport, handler, settings, onRelease) {
    this.#transport = transport;
    this.#handler = handler;
    this.#settings = settings;
    this.#onRelease = onRelease;
  }

  get lostPlaces() {
    return Math.max(0, this.#overdue.size - this.#settings.maxOverdue);
  }

  /** How many handlers wait for their `complete`. */
  get completing() {
    return [...this.#awaited.keys()].filter((each) => each.transaction).length;
  }

  /**
   * How many jobs have run for at least this long.
   * @param {number} ms
   */
  olderThan(ms) {
    const since = performance.now() - ms;
    return [...this.#awaited.keys()].filter((each) => each.startedAt <= since).length;
  }

  /** The ids of the partitions that are occupied by a handler that has lost its job. */
  heldUpPartitions() {
    const lost = [...this.#occupying].filter((each) => each.isLost);
    return new Set(lost.map((each) => each.ids.partitionId));
  }

  /**
   * Resolves when the handler has ended, or at a time limit.
   * @param {Delivery} delivery
   * @returns {Promise<Ack>}
   */
  run(delivery) {
    return new Promise((resolve) => {
      this.#awaited.set(delivery, resolve);
      if (delivery.mode !== "shared") this.#occupying.add(delivery);
      this.#watch(delivery);
      void this.#invoke(delivery);
    });
  }

  /** At the time limit of a stop. */
  giveBackAll() {
    for (const delivery of this.#awaited.keys()) {
      this.#transport.warn(`${delivery} exceeded the time limit of the stop`);
      this.#giveUp(delivery, givenBack(delivery), timeout("the time limit of the stop"));
    }
  }

  close() {
    this.#clearAlarm();
    clearTimeout(this.#longJobCheck);
  }

  /** @param {Delivery} delivery */
  async #invoke(delivery) {
    let ack;
    try {
      refuseGenerator(await this.#handler.call(undefined, delivery.job));
      // If the handler did not await `complete`, an acknowledgement could overtake it and lose its results.
      if (delivery.transaction) await delivery.transaction;
      ack = completed(delivery);
    } catch (error) {
      ack = this.#ackOfError(delivery, error);
    }
    this.#stopWaiting(delivery, ack);
    this.#occupying.delete(delivery);
    if (!delivery.isLost) return;
    if (this.#overdue.delete(delivery)) this.#clearAlarm();
    this.#onRelease();
  }

  /**
   * @param {Delivery} delivery
   * @param {unknown} thrown
   */
  #ackOfError(delivery, thrown) {
    const { job, refusal } = delivery;
    if (thrown instanceof Postpone) return postponed(delivery, thrown);
    if (isCausedBy(job.stopping?.reason, thrown)) return postponed(delivery, new Postpone());
    if (delivery.isLost || delivery.committed) {
      this.#transport.warn(`${delivery} failed`, thrown);
      return givenBack(delivery);
    }
    const error = refusal && thrown === refusal ? incurable(refusal) : thrown;
    logFailure(this.#transport.logger, job, error);
    return failed(delivery, error);
  }

  /**
   * @param {Delivery} delivery
   * @param {Ack} ack
   */
  #stopWaiting(delivery, ack) {
    this.#awaited.get(delivery)?.(ack);
    this.#awaited.delete(delivery);
    delivery.timeLimit?.pause();
    delivery.timeLimit = undefined;
  }

  /** @param {Delivery} delivery */
  #watch(delivery) {
    const { timeoutSeconds, leaseSeconds } = this.#settings;
    if (timeoutSeconds) {
      delivery.timeLimit = new Countdown(() => this.#timeOut(delivery), timeoutSeconds * 1000);
      return;
    }
    const ms = LONG_JOB_LEASES * leaseSeconds * 1000;
    delivery.longAt = performance.now() + ms;
    this.#longJobCheck ??= startTimer(this.#logLongJobs, ms);
  }

  #logLongJobs = () => {
    const seconds = LONG_JOB_LEASES * this.#settings.leaseSeconds;
    this.#longJobCheck = undefined;
    for (const delivery of this.#awaited.keys()) {
      const leftMs = delivery.longAt - performance.now();
      if (leftMs <= 0) {
        delivery.longAt = Infinity;
        this.#transport.warn(
          `${delivery} is still running after ${seconds} s; timeoutSeconds sets a time limit`,
        );
      } else if (leftMs < Infinity) this.#longJobCheck ??= startTimer(this.#logLongJobs, leftMs);
    }
  };

  /** @param {Delivery} delivery */
  #timeOut(delivery) {
    const limit = `its time limit of ${this.#settings.timeoutSeconds} s`;
    const error = timeout(limit);
    if (delivery.job.lastAttempt && !delivery.isLost && !delivery.committed) {
      logFailure(this.#transport.logger, delivery.job, error);
    } else this.#transport.warn(`${delivery} exceeded ${limit}`);
    this.#giveUp(delivery, failed(delivery, String(error)), error);
  }

  /**
   * @param {Delivery} delivery
   * @param {Ack} ack
   * @param {Error} reason
   */
  #giveUp(delivery, ack, reason) {
    const { concurrency, maxOverdue, timeoutSeconds } = this.#settings;
    this.#overdue.add(delivery);
    if (this.lostPlaces === concurrency) this.#raiseAlarmAfter(HANG_MS);
    if (maxOverdue > 0 && timeoutSeconds) {
      const releasePartition = () => this.#occupying.delete(delivery) && this.#onRelease();
      startTimer(releasePartition, timeoutSeconds * 1000).unref?.();
    }
    this.#stopWaiting(delivery, ack);
    delivery.lose(reason);
  }

  #clearAlarm() {
    this.allHang = false;
    clearTimeout(this.#alarm);
  }

  /** @param {number} ms */
  #raiseAlarmAfter(ms) {
    clearTimeout(this.#alarm);
    this.#alarm = setTimeout(() => {
      this.allHang = true;
      this.#raiseAlarmAfter(ALARM_INTERVAL_MS);
      this.#transport.warn(
        `all ${this.#overdue.size} handlers of queue ${this.#settings.queue} hang beyond their time limit, ` +
          "so this worker takes no jobs; restart it",
      );
    }, ms);
  }
}

/** @param {string} limit */
const timeout = (limit) => new DOMException(`the job exceeded ${limit}`, "TimeoutError");

export { Countdown, Handlers, LONG_JOB_LEASES, checkHandler, refuseGenerator };
