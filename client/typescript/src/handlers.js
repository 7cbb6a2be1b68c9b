// A worker's running handlers.
//
// A handler can't be forced to end. One that outlasts its time limit is overdue: its job has
// failed, but it keeps its place, because it still holds the application's connections.
/** @import { Delivery } from "./lease.js" */
/** @import { Transport } from "./transport.js" */

// An overdue handler gets this long to react to its signal before it counts as hung.
const HANG_MS = 3000;
const ALARM_INTERVAL_MS = 60_000;

class Handlers {
  allHang = false;
  #transport;
  #options;
  /** @type {Map<Delivery, Promise<unknown>>} */
  #running = new Map();
  /** @type {Set<Delivery>} */
  #overdue = new Set();
  /** @type {ReturnType<typeof setTimeout> | undefined} It also keeps the process alive. */
  #alarm;

  /**
   * @param {Transport} transport
   * @param {{ queue: string, concurrency: number, onFreePlace: () => void }} options
   */
  constructor(transport, options) {
    this.#transport = transport;
    this.#options = options;
  }

  get overdueCount() {
    return this.#overdue.size;
  }

  /**
   * @template T
   * @param {Delivery} delivery
   * @param {Promise<T>} call settles when the handler has ended
   */
  track(delivery, call) {
    this.#running.set(delivery, call);
    return call.finally(() => {
      this.#running.delete(delivery);
      if (!this.#overdue.delete(delivery)) return;
      this.clearAlarm();
      this.#options.onFreePlace();
    });
  }

  /** @param {Delivery} delivery */
  markOverdue(delivery) {
    this.#overdue.add(delivery);
    if (this.#overdue.size === this.#options.concurrency) this.#raiseAlarmAfter(HANG_MS);
  }

  /** By partition id: the handlers that have lost their job of a queue that keeps order, and still run. */
  stragglers() {
    const lost = [...this.#running].filter(
      ([each]) => each.mode !== "shared" && each.job.signal.aborted,
    );
    return new Map(lost.map(([each, call]) => [each.ids.partitionId, call]));
  }

  clearAlarm() {
    this.allHang = false;
    clearTimeout(this.#alarm);
  }

  /** @param {number} ms */
  #raiseAlarmAfter(ms) {
    const { concurrency, queue } = this.#options;
    clearTimeout(this.#alarm);
    this.#alarm = setTimeout(() => {
      this.allHang = true;
      this.#raiseAlarmAfter(ALARM_INTERVAL_MS);
      this.#transport.warn(
        `all ${concurrency} handlers of queue ${queue} hang beyond their time limit, ` +
          "so this worker takes no jobs; restart it",
      );
    }, ms);
  }
}

export { Handlers };
