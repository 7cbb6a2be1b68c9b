// Delivered jobs, and the lease that holds them.
/** @import { Job } from "./api.js" */
/** @import { Countdown } from "./handlers.js" */
/** @import { Transport } from "./transport.js" */
import { QueenError, errorOf } from "./errors.js";
import { Backoff, sleep, startTimer } from "./transport.js";

/**
 * @typedef {object} PoppedMessage
 * @property {unknown} data
 * @property {string} partition
 * @property {Record<string, string>} [headers]
 * @property {string} transactionId
 * @property {string} partitionId
 * @property {string} leaseId
 * @property {string} consumerGroup
 * @property {number} offset
 * @property {number} deliveryAttempt
 * @property {boolean} [lastAttempt]
 * @property {string} [delivery]
 * @property {boolean} [unordered]
 * @property {boolean} [suspect]
 */

const DELIVERY = Symbol("delivery");
// A signal costs more than all the rest of a job, and few handlers read theirs.
const LAZY_SIGNAL = {
  enumerable: true,
  /** @this {Job} */
  get() {
    return Delivery.of(this)?.signal;
  },
};

/** The worker's record of one popped message. */
class Delivery {
  startedAt = 0;
  acknowledged = false;
  /** The handler has completed the job in a transaction. */
  committed = false;
  /** Another worker may get the job. */
  isLost = false;
  /** When the job is logged, if it still runs without a time limit. */
  longAt = Infinity;
  /** @type {Promise<void> | undefined} The transaction that waits or is under way. */
  transaction;
  /** @type {Error | undefined} The error of a transaction that the cell would always refuse. */
  refusal;
  /** @type {Countdown | undefined} While the worker waits for the handler. */
  timeLimit;
  /** @type {AbortController | undefined} */
  #lost;

  /**
   * @param {Job} job
   * @returns {Delivery | undefined}
   */
  static of(job) {
    return Reflect.get(Object(job), DELIVERY);
  }

  /**
   * @param {string} queue
   * @param {PoppedMessage} message
   * @param {AbortSignal} stopping
   */
  constructor(queue, message, stopping) {
    const { data, partition, transactionId, partitionId, leaseId, offset } = message;
    /** How its partition is delivered. A pop of a `jobs` queue may mix `shared` and `ordered`. */
    this.mode = message.unordered ? "shared" : (message.delivery ?? "span");
    /** The job may have killed its last worker. */
    this.suspect = message.suspect ?? false;
    this.group = message.consumerGroup;
    this.ids = {
      transactionId,
      partitionId,
      leaseId,
      offset: this.mode === "span" ? undefined : offset,
    };
    this.job = /** @type {Job} */ ({
      data,
      queue,
      partition,
      headers: message.headers ?? {},
      transactionId,
      attempt: message.deliveryAttempt,
      lastAttempt: message.lastAttempt ?? false,
    });
    Object.defineProperty(this.job, "signal", LAZY_SIGNAL);
    // Not enumerable, so a program that compares or logs whole jobs does not meet them.
    Object.defineProperty(this.job, "stopping", { value: stopping });
    Object.defineProperty(this.job, DELIVERY, { value: this });
  }

  get signal() {
    return (this.#lost ??= new AbortController()).signal;
  }

  /** @param {Error} [reason] */
  lose(reason) {
    this.isLost = true;
    (this.#lost ??= new AbortController()).abort(reason);
  }

  /** An acknowledgement may have reached the cell, so a renewal need not find the message. */
  get settling() {
    return this.acknowledged || this.committed || this.transaction !== undefined;
  }

  toString() {
    return `job ${this.job.transactionId} of queue ${this.job.queue}`;
  }
}

/** Renews the lease of one pop at every third of its length, and tells the jobs when it is lost. */
class Lease {
  #transport;
  #deliveries;
  #unreleased;
  #lengthMs;
  #deadline = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #expiry;
  #firstRenewal;
  /** @type {AbortController | undefined} Most leases end before they need one. */
  #closed;

  /**
   * @param {Transport} transport
   * @param {Delivery[]} deliveries
   * @param {number} seconds
   * @param {number} poppedAt when the pop was sent
   */
  constructor(transport, deliveries, seconds, poppedAt) {
    this.#transport = transport;
    this.#deliveries = deliveries;
    this.#unreleased = deliveries.length;
    this.#lengthMs = seconds * 1000;
    // The lease began before the response arrived. A long poll hides by how much, so allow a third.
    this.#expireFrom(Math.max(poppedAt, performance.now() - this.#lengthMs / 3));
    this.#firstRenewal = startTimer(() => this.#renew(), this.#lengthMs / 3);
  }

  /** @param {number} jobs that need the lease no more; it ends with the last */
  release(jobs) {
    this.#unreleased -= jobs;
    if (this.#unreleased > 0) return;
    this.#closed?.abort();
    clearTimeout(this.#firstRenewal);
    clearTimeout(this.#expiry);
  }

  /** Reads the clock, since no timer fires while a handler blocks the event loop. */
  isValid() {
    return performance.now() < this.#deadline;
  }

  /** @param {number} start */
  #expireFrom(start) {
    this.#deadline = start + this.#lengthMs;
    clearTimeout(this.#expiry);
    this.#expiry = setTimeout(() => this.#lose(), Math.max(0, this.#deadline - performance.now()));
  }

  #lose() {
    const held = this.#deliveries.filter((each) => !each.settling && !each.isLost);
    if (held.length === 0) return;
    const error = `lost the lease on ${held.length} jobs of queue ${held[0].job.queue}`;
    this.#transport.warn(error);
    for (const each of held) each.lose(errorOf(0, { code: "lease_expired", error }));
  }

  /** A renewal counts the partitions of a `span` queue, and the messages of a work queue. */
  #expected() {
    const held = this.#deliveries.filter((each) => !each.settling);
    return new Set(held.map((each) => (each.mode === "span" ? each.ids.partitionId : each))).size;
  }

  async #renew() {
    const { signal } = (this.#closed = new AbortController());
    const path = `lease/${this.#deliveries[0].ids.leaseId}/extend`;
    const body = { seconds: this.#lengthMs / 1000 };
    const intervalMs = this.#lengthMs / 3;
    const options = { signal, timeoutMs: Math.max(intervalMs, 2000) };
    let backoff = new Backoff(this.#transport);
    while (!signal.aborted) {
      const sentAt = performance.now();
      try {
        const { renewed } = await this.#transport.attempt("POST", path, body, options);
        // The cell does not say which messages are gone, so all jobs are told. The rest is still renewed.
        if (renewed < this.#expected()) this.#lose();
        if (renewed === 0 || signal.aborted) return;
        this.#expireFrom(sentAt);
        backoff = new Backoff(this.#transport);
        await sleep(sentAt + intervalMs - performance.now(), signal);
      } catch (error) {
        if (signal.aborted || !(error instanceof QueenError)) return;
        const longestMs = Math.max(intervalMs, error.retryAfter * 1000);
        await sleep(Math.min(backoff.delayMs(error), longestMs), signal);
      }
    }
  }
}

export { Delivery, Lease };
