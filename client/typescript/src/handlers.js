// A worker's running handlers.
//
// A handler can't be forced to end. One that outlasts its time limit is overdue: its job has
// failed, but it still holds the application's connections. So only `maxOverdue` of them stop
// counting towards `concurrency`.
/** @import { Delivery } from "./lease.js" */
/** @import { Transport } from "./transport.js" */
import { startTimer } from "./transport.js";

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

class Handlers {
  allHang = false;
  #transport;
  #options;
  /** @type {Map<Delivery, PromiseWithResolvers<void>>} Each resolves when its partition may go on. */
  #holds = new Map();
  /** @type {Set<Delivery>} */
  #overdue = new Set();
  /** @type {ReturnType<typeof setTimeout> | undefined} It also keeps the process alive. */
  #alarm;

  /**
   * @param {Transport} transport
   * @param {object} options
   * @param {string} options.queue
   * @param {number} options.concurrency
   * @param {number} options.maxOverdue
   * @param {number} [options.timeoutSeconds]
   * @param {() => void} options.onFreePlace
   */
  constructor(transport, options) {
    this.#transport = transport;
    this.#options = options;
  }

  get lostPlaces() {
    return Math.max(0, this.#overdue.size - this.#options.maxOverdue);
  }

  /**
   * @template T
   * @param {Delivery} delivery
   * @param {Promise<T>} call settles when the handler has ended
   */
  track(delivery, call) {
    this.#holds.set(delivery, Promise.withResolvers());
    return call.finally(() => {
      this.#releasePartition(delivery);
      if (!this.#overdue.delete(delivery)) return;
      this.clearAlarm();
      this.#options.onFreePlace();
    });
  }

  /** @param {Delivery} delivery */
  markOverdue(delivery) {
    const { maxOverdue, timeoutSeconds } = this.#options;
    this.#overdue.add(delivery);
    if (this.lostPlaces === this.#options.concurrency) this.#raiseAlarmAfter(HANG_MS);
    if (maxOverdue > 0 && timeoutSeconds) {
      startTimer(() => this.#releasePartition(delivery), timeoutSeconds * 1000).unref?.();
    }
  }

  /** By partition id: the handlers that have lost their job, and still hold up a partition that keeps order. */
  stragglers() {
    const lost = [...this.#holds].filter(
      ([each]) => each.mode !== "shared" && each.job.signal.aborted,
    );
    return new Map(lost.map(([each, hold]) => [each.ids.partitionId, hold.promise]));
  }

  clearAlarm() {
    this.allHang = false;
    clearTimeout(this.#alarm);
  }

  /** @param {Delivery} delivery */
  #releasePartition(delivery) {
    this.#holds.get(delivery)?.resolve();
    this.#holds.delete(delivery);
  }

  /** @param {number} ms */
  #raiseAlarmAfter(ms) {
    clearTimeout(this.#alarm);
    this.#alarm = setTimeout(() => {
      this.allHang = true;
      this.#raiseAlarmAfter(ALARM_INTERVAL_MS);
      this.#transport.warn(
        `all ${this.#overdue.size} handlers of queue ${this.#options.queue} hang beyond their time limit, ` +
          "so this worker takes no jobs; restart it",
      );
    }, ms);
  }
}

export { Countdown, Handlers, checkHandler, refuseGenerator };
