// A job and a client for unit tests, which need no cell.
/** @import * as api from "./api.js" */
import { Queen } from "./client.js";
import { jobPath, jobStateOf } from "./job-state.js";
import { prepare } from "./producer.js";
import { oneOffFields, timerOf, timerOperation, timerPath } from "./timers.js";

/** @type {typeof api.makeJob} */
function makeJob(data, fields) {
  const job = {
    queue: "",
    partition: "Default",
    headers: {},
    transactionId: "",
    attempt: 1,
    lastAttempt: false,
    signal: new AbortController().signal,
    ...fields,
    data,
  };
  // Not enumerable, as in a worker's job.
  const value = fields?.stopping ?? new AbortController().signal;
  return Object.defineProperty(job, "stopping", { value, writable: true, configurable: true });
}

const needsCell = () => Promise.reject(new TypeError("work and request need a cell"));

/** @implements {api.RecordingQueen} */
class RecordingQueen extends Queen {
  /** @type {api.Message<any>[]} */
  sent = [];
  /** @type {api.Job[]} */
  completed = [];
  /** @type {Record<string, any>[]} */
  kv = [];
  /** @type {Map<string, api.Timer<any>>} */
  #timers = new Map();

  constructor() {
    super({ url: "http://recording.invalid", key: "none" });
  }

  /** @type {api.Queen["sendMany"]} */
  async sendMany(messages) {
    return prepare(messages).map(({ message, json }) => {
      this.sent.push({ ...message, data: JSON.parse(json).payload });
      return { transactionId: String(message.transactionId), status: "queued" };
    });
  }

  /** @type {api.Queen["complete"]} */
  async complete(job, results = [], options) {
    if (this.completed.includes(job)) throw new TypeError("a job can be completed once");
    const operations = JSON.parse(JSON.stringify(options?.kv ?? []));
    await this.sendMany(results);
    this.kv.push(...operations);
    this.completed.push(job);
  }

  /** @type {api.Queen["getJob"]} */
  async getJob(queue, transactionId, options = {}) {
    // Rejects the options that a real client would.
    jobPath(queue, transactionId, options);
    /** @param {api.Message<any> | api.Job} each */
    const isWanted = (each) =>
      each.transactionId === transactionId &&
      // A test often makes its job without a queue.
      (each.queue || queue) === queue &&
      (each.partition || "Default") === (options.partition || "Default");
    if (this.completed.some(isWanted)) return jobStateOf({ state: "finished" });
    return jobStateOf({ state: this.sent.some(isWanted) ? "waiting" : "unknown" });
  }

  async declare() {}

  async schedule() {
    return new Date();
  }

  /** @type {api.Queen["setTimer"]} */
  async setTimer(queue, key, data, options) {
    const { delayMs, partition = "Default", headers } = oneOffFields(options ?? {});
    const deliverAt = options.at ?? Date.now() + delayMs;
    const timer = timerOf({ ...timerOperation(queue, key, data), deliverAt, partition, headers });
    this.#timers.set(timerPath(queue, key), timer);
    return timer.at;
  }

  /** @type {api.Queen["getTimer"]} */
  async getTimer(queue, key) {
    return this.#timers.get(timerPath(queue, key)) ?? null;
  }

  /** @type {api.Queen["cancelTimer"]} */
  async cancelTimer(queue, key) {
    return this.#timers.delete(timerPath(queue, key));
  }

  async setTarget() {}

  async getTarget() {
    return null;
  }

  async removeTarget() {}

  work() {
    return needsCell();
  }

  request() {
    return needsCell();
  }
}

export { RecordingQueen, makeJob };
