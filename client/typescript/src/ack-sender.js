// Holds a worker's acknowledgements for the next pop, and sends them alone if no pop leaves soon.
//
// Those of a run never overtake each other, so a crash repeats no job without the jobs after it.
/** @import { Ack } from "./acks.js" */
/** @import { Pop, Rules } from "./rules.js" */
/** @import { Transport } from "./transport.js" */
import { Backoff, JsonText } from "./transport.js";

const POP_BODY_BYTES_MAX = 60_000;
const NOT_ASCII = /[\u0080-\uffff]/;

/** @typedef {{ hasEnded: boolean }} Run A lane whose jobs keep order. */
/**
 * @typedef {object} AckRequest
 * @property {JsonText} body
 * @property {number} bytes
 * @property {number} count
 * @property {Set<Run>} openRuns those of which further acknowledgements may follow
 */
/** @typedef {{ success?: boolean, error?: string }} AckResult */

/**
 * At least the size of the text in UTF-8.
 * @param {string} text
 */
const bytesOf = (text) => (NOT_ASCII.test(text) ? 3 : 1) * text.length;

class AckSender {
  /** A long poll is in flight, so the next pop may be far off. */
  isPollWaiting = false;
  #transport;
  #bodyStart;
  #leaseSeconds;
  #rules;
  /** @type {{ json: string, count: number, run?: Run, endsLane: boolean }[]} */
  #waiting = [];
  /** @type {Set<Run>} The open runs of the requests in flight. */
  #unconfirmed = new Set();
  /** Acknowledgements are due, but wait for one of those requests. */
  #isBlocked = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #linger;
  /** @type {Map<Promise<void>, AbortController>} */
  #requests = new Map();

  /**
   * @param {Transport} transport
   * @param {string | undefined} group
   * @param {number} leaseSeconds
   * @param {Rules} rules
   */
  constructor(transport, group, leaseSeconds, rules) {
    this.#transport = transport;
    const groupField = group ? `"consumerGroup":${JSON.stringify(group)},` : "";
    this.#bodyStart = `{${groupField}"acknowledgments":[`;
    this.#leaseSeconds = leaseSeconds;
    this.#rules = rules;
  }

  /**
   * @param {Ack[]} acks these leave in one request
   * @param {Run} [run]
   */
  add(acks, run) {
    if (acks.length === 0) return;
    const endsLane = run?.hasEnded ?? true;
    const json = JSON.stringify(acks).slice(1, -1);
    this.#waiting.push({ json, count: acks.length, run, endsLane });
    const ms = this.#rules.ackDelayMs(run !== undefined, endsLane, this.isPollWaiting);
    if (ms === 0) this.hurry();
    else this.#linger ??= setTimeout(this.#sendWaiting, ms);
  }

  /** Sends them without waiting for a pop, unless the rate limit is near. */
  hurry() {
    // Lanes that end together share the request.
    if (this.#rules.pauseMs === 0) queueMicrotask(this.#sendWaiting);
  }

  /**
   * Pass the result to `confirmed`, or to `send` if the pop fails.
   * @param {Pop} pop
   */
  takeForPop(pop) {
    return this.#take(POP_BODY_BYTES_MAX, pop);
  }

  /** @param {AckRequest} request */
  confirmed({ openRuns }) {
    for (const run of openRuns) this.#unconfirmed.delete(run);
    if (this.#isBlocked) this.#sendWaiting();
  }

  /** Resolves when all acknowledgements are sent, or given up. */
  async flush() {
    this.#sendWaiting();
    while (this.#requests.size > 0) await Promise.all(this.#requests.keys());
  }

  abandon() {
    this.#waiting = [];
    for (const request of this.#requests.values()) request.abort();
  }

  /** @param {AckRequest} acks */
  send(acks, { repeated = false } = {}) {
    const { body, count } = acks;
    const backoff = new Backoff(this.#transport, this.#leaseSeconds);
    const controller = new AbortController();
    const request = this.#transport
      .request("POST", "ack/batch", body, { backoff, signal: controller.signal })
      .then((/** @type {AckResult[]} */ results) => {
        // The cell also refuses an acknowledgement that an earlier attempt has carried out.
        if (!repeated && !backoff.inDoubt) this.logRefused(results);
      })
      .catch((error) => {
        this.#transport.warn(`could not acknowledge ${count} jobs, which may run again: ${error}`);
      })
      .finally(() => {
        this.#requests.delete(request);
        this.confirmed(acks);
      });
    this.#requests.set(request, controller);
  }

  /** @param {AckResult[]} results */
  logRefused(results) {
    for (const { error } of results.filter((result) => !result.success)) {
      this.#transport.warn(`an acknowledgement was refused, so its job may run again: ${error}`);
    }
  }

  #sendWaiting = () => {
    this.#endLinger();
    const acks = this.#take(Infinity);
    if (acks) this.send(acks);
  };

  #endLinger() {
    clearTimeout(this.#linger);
    this.#linger = undefined;
  }

  /**
   * What a pop leaves behind keeps its timer.
   * @param {number} bytesMax
   * @param {Pop} [pop]
   * @returns {AckRequest | undefined}
   */
  #take(bytesMax, pop) {
    const takesOpenRuns = pop?.carriesOpenRuns ?? true;
    /** @type {string[]} */
    const parts = [];
    /** @type {Set<Run>} */
    const openRuns = new Set();
    let [bytes, count, isFull] = [bytesOf(this.#bodyStart) + 1, 0, false];
    this.#isBlocked = false;
    this.#waiting = this.#waiting.filter(({ json, count: acks, run, endsLane }) => {
      const isBlocked = run !== undefined && this.#unconfirmed.has(run);
      this.#isBlocked ||= isBlocked;
      if (isBlocked || (run && !takesOpenRuns && !run.hasEnded)) return true;
      const more = bytesOf(json) + 1;
      if ((isFull ||= bytes + more > bytesMax)) return true;
      parts.push(json);
      bytes += more;
      count += acks;
      if (run && endsLane) openRuns.delete(run);
      else if (run) openRuns.add(run);
      return false;
    });
    for (const run of openRuns) this.#unconfirmed.add(run);
    if (this.#waiting.length === 0) this.#endLinger();
    // The idle handlers may be waiting for the partitions of these.
    if (isFull && pop?.idle) this.hurry();
    if (count === 0) return undefined;
    return { body: new JsonText(`${this.#bodyStart}${parts.join()}]}`), bytes, count, openRuns };
  }
}

export { AckSender };
