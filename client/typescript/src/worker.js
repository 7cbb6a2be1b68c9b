// The worker's loop.
//
// One pop at a time fetches work for all idle handlers. Its messages are split into lanes that run
// concurrently: a lane is one job of a `shared` queue, or the jobs of one partition of any other
// queue. A pop asks for no more lanes than can start at once, so no job waits here while another
// worker could run it.
"use strict";
/** @import { Ack } from "./acks.js" */
/** @import { Handler, WorkOptions } from "./api.js" */
/** @import { PoppedMessage } from "./lease.js" */
/** @import { Transport } from "./transport.js" */
const { Acks, completed, failed, givenBack } = require("./acks.js");
const { QueenError, UnauthorizedError } = require("./errors.js");
const { Delivery, Lease } = require("./lease.js");
const { checkNames, encode } = require("./messages.js");
const { subscribe, unsubscribe } = require("./signals.js");
const { Backoff, sleep } = require("./transport.js");

const LONG_POLL_MS = 20_000;
// The cell holds a request's body for as long as the request waits, so a larger body goes with a
// pop that does not wait.
const LONG_POLL_BODY_BYTES_MAX = 2048;
const EMPTY_POLL_INTERVAL_MS = 500;
// At a stop, a pop gets this long to respond, so that jobs that are on their way can be given back.
const STOP_GRACE_MS = 1000;
const LAST_READ_MS = 20;

class Worker {
  #transport;
  #queue;
  #handler;
  #options;
  #acks;
  #jobsLeft;
  #keepsOrder = false;
  /** @type {Set<Promise<void>>} */
  #lanes = new Set();
  /** @type {(value?: unknown) => void} */
  #laneEnded = () => {};
  #stopped = new AbortController();
  #hangUp = new AbortController();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #grace;

  /**
   * @param {Transport} transport
   * @param {string} queue
   * @param {Handler<any>} handler
   * @param {WorkOptions} options
   */
  constructor(transport, queue, handler, options) {
    checkNames(options, ["concurrency", "group", "leaseSeconds", "batch", "maxJobs", "signal"]);
    const { concurrency = 1, batch = 10, leaseSeconds = 60, maxJobs } = options;
    if (
      ![concurrency, batch, leaseSeconds, maxJobs ?? 1].every((n) => Number.isInteger(n) && n >= 1)
    ) {
      throw new RangeError(
        "concurrency, batch, leaseSeconds and maxJobs must be integers of at least 1",
      );
    }
    if (typeof handler !== "function") throw new TypeError("the handler must be a function");
    this.#transport = transport;
    this.#queue = queue;
    this.#handler = handler;
    this.#options = { ...options, concurrency, batch, leaseSeconds };
    this.#acks = new Acks(transport, options.group || undefined, leaseSeconds);
    this.#jobsLeft = maxJobs ?? Infinity;
  }

  /** Settles after a stop, once all handlers have ended and their acknowledgements are sent. */
  async run() {
    const { signal } = this.#options;
    if (signal?.aborted) return;
    if (signal) signal.addEventListener("abort", this.#stop);
    else subscribe(this.#stop);
    try {
      await this.#poll();
    } finally {
      this.#stop();
      clearTimeout(this.#grace);
      await Promise.all(this.#lanes);
      await this.#acks.flush();
      signal?.removeEventListener("abort", this.#stop);
      unsubscribe(this.#stop);
    }
  }

  #stop = () => {
    this.#stopped.abort();
    this.#grace ??= setTimeout(() => {
      // Timers run before I/O: after a blocking handler, a response may still lie unread.
      this.#grace = setTimeout(() => this.#hangUp.abort(), LAST_READ_MS);
    }, STOP_GRACE_MS);
  };

  get #idle() {
    return this.#options.concurrency - this.#lanes.size;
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
      if (this.#idle === 0) await new Promise((resolve) => (this.#laneEnded = resolve));
      await sleep(0); // Jobs that end at the same moment share the next pop.
    }
  }

  /** @param {boolean} wait */
  #popPath(wait) {
    const { batch, group, leaseSeconds } = this.#options;
    const query = Object.entries({
      batch: Math.min(this.#keepsOrder ? Math.max(this.#idle, batch) : this.#idle, this.#jobsLeft),
      partitions: this.#idle,
      leaseSeconds,
      wait,
      ...(wait && { timeout: LONG_POLL_MS }),
      ...(group && { consumerGroup: group, subscriptionMode: "all" }),
    }).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
    return `pop/queue/${encodeURIComponent(this.#queue)}?${query.join("&")}`;
  }

  async #pop() {
    const acks = this.#acks.takeForPop();
    const path = this.#popPath(encode(acks).length <= LONG_POLL_BODY_BYTES_MAX);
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
    if (result?.messages.length > 0) {
      this.#start(result.messages, sentAt);
    } else if (!acks) {
      await sleep(sentAt + EMPTY_POLL_INTERVAL_MS - performance.now(), this.#stopped.signal);
    }
  }

  /**
   * @param {PoppedMessage[]} messages
   * @param {number} poppedAt
   */
  #start(messages, poppedAt) {
    const deliveries = messages.map((message) => new Delivery(this.#queue, message));
    this.#keepsOrder = deliveries[0].mode !== "shared";
    /** @type {Map<unknown, Delivery[]>} */
    const lanes = new Map();
    for (const each of deliveries) {
      const key = this.#keepsOrder ? each.ids.partitionId : each;
      const lane = lanes.get(key) ?? [];
      lane.push(each);
      lanes.set(key, lane);
    }
    const lease = new Lease(this.#transport, deliveries, this.#options.leaseSeconds, poppedAt);
    const running = Array.from(lanes.values(), (lane) => {
      // There are too many lanes if the queue was recreated as `shared` since the last pop.
      if (this.#idle === 0) return this.#settle(lane, lane.map(givenBack));
      const task = this.#runLane(lane, lease).finally(() => {
        this.#lanes.delete(task);
        this.#laneEnded();
      });
      this.#lanes.add(task);
      return task;
    });
    void Promise.all(running).finally(() => lease.close());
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
      if (index > 0) await sleep(0); // Renewals and signals get a turn between synchronous handlers.
      const ack = await this.#runJob(delivery, lease);
      acks = delivery.committed ? [] : [...acks, ack];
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
    try {
      await this.#handler.call(undefined, job);
      // If the handler did not await `complete`, an acknowledgement could overtake it and lose its results.
      await delivery.transaction;
      return completed(delivery);
    } catch (error) {
      this.#transport.warn(`job ${job.transactionId} of queue ${job.queue} failed`, error);
      return job.signal.aborted ? givenBack(delivery) : failed(delivery, error);
    }
  }

  /**
   * @param {Delivery[]} deliveries
   * @param {Ack[]} acks
   */
  #settle(deliveries, acks) {
    for (const each of deliveries) each.settling = true;
    this.#acks.add(acks);
  }
}

module.exports = { Worker };
