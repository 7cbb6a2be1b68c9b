// A worker's outgoing acknowledgements.
/** @import { Postpone } from "./errors.js" */
/** @import { Delivery } from "./lease.js" */
/** @import { Transport } from "./transport.js" */
import { PermanentFailure, RetryLater } from "./errors.js";
import { describe } from "./failures.js";
import { Backoff, JsonText } from "./transport.js";

// How long an acknowledgement waits for a pop to carry it, and for others to share its request.
const LINGER_MS = 50;
const POP_BODY_BYTES_MAX = 60_000;
const RETRY_MS_MAX = 2 ** 31 - 1;
const NOT_ASCII = /[\u0080-\uffff]/;

/** @typedef {Delivery["ids"] & { status: string }} Ack */
/** @typedef {{ body: JsonText, bytes: number, count: number }} AckRequest */
/** @typedef {{ success?: boolean, error?: string }} AckResult */

/** @param {Delivery} delivery */
const completed = ({ ids }) => ({ ...ids, status: "completed" });

/** @param {Delivery} delivery */
const givenBack = ({ ids }) => ({ ...ids, status: "retry", giveBack: true });

/**
 * A cell that does not know `postponeMs` takes this as a retry with the same delay.
 * @param {Delivery} delivery
 * @param {Postpone} request
 */
function postponed({ ids }, request) {
  const ms = retryMs(request);
  return { ...ids, status: "retry", postponeMs: ms, retryDelay: ms, retriesPerMessage: true };
}

/**
 * @param {Delivery} delivery
 * @param {unknown} thrown
 */
function failed({ ids }, thrown) {
  const status = thrown instanceof PermanentFailure ? "dlq" : "failed";
  const ack = { ...ids, status, error: describe(thrown), retriesPerMessage: true };
  return thrown instanceof RetryLater ? { ...ack, retryDelay: retryMs(thrown) } : ack;
}

/** @param {RetryLater | Postpone} retry */
const retryMs = ({ seconds }) => Math.min(Math.max(0, Math.ceil(seconds * 1000)), RETRY_MS_MAX);

/**
 * At least the size of the text in UTF-8.
 * @param {string} text
 */
const bytesOf = (text) => (NOT_ASCII.test(text) ? 3 : 1) * text.length;

/** Holds acknowledgements for the next pop, and sends them alone if no pop leaves soon. */
class Acks {
  /** The pause between pops, which acknowledgements outwait. */
  pauseMs = 0;
  /** A long poll is in flight, so the next pop may be far off. */
  isPollWaiting = false;
  #transport;
  #bodyStart;
  #leaseSeconds;
  /** @type {{ json: string, count: number }[]} Each holds acknowledgements that leave together. */
  #waiting = [];
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #linger;
  /** @type {Map<Promise<void>, AbortController>} */
  #requests = new Map();

  /**
   * @param {Transport} transport
   * @param {string | undefined} group
   * @param {number} leaseSeconds
   */
  constructor(transport, group, leaseSeconds) {
    this.#transport = transport;
    const groupField = group ? `"consumerGroup":${JSON.stringify(group)},` : "";
    this.#bodyStart = `{${groupField}"acknowledgments":[`;
    this.#leaseSeconds = leaseSeconds;
  }

  /** @param {Ack[]} acks these leave in one request */
  add(acks) {
    if (acks.length === 0) return;
    this.#waiting.push({ json: JSON.stringify(acks).slice(1, -1), count: acks.length });
    // The lease of a finished job is not renewed.
    const lingerMs = LINGER_MS + Math.min(2 * this.pauseMs, (this.#leaseSeconds * 1000) / 4);
    this.#linger ??= setTimeout(() => this.#sendWaiting(), lingerMs);
  }

  /** As many as fit a pop's body. */
  takeForPop() {
    return this.#take(POP_BODY_BYTES_MAX);
  }

  sendUnlessPaced() {
    if (this.pauseMs === 0) this.#sendWaiting();
  }

  /** Resolves when all acknowledgements are sent, or given up. */
  async flush() {
    this.#sendWaiting();
    await Promise.all(this.#requests.keys());
  }

  abandon() {
    for (const request of this.#requests.values()) request.abort();
  }

  /** @param {AckRequest} acks */
  send({ body, count }, { repeated = false } = {}) {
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
      .finally(() => this.#requests.delete(request));
    this.#requests.set(request, controller);
  }

  /** @param {AckResult[]} results */
  logRefused(results) {
    for (const { error } of results.filter((result) => !result.success)) {
      this.#transport.warn(`an acknowledgement was refused, so its job may run again: ${error}`);
    }
  }

  #sendWaiting() {
    const acks = this.#take(Infinity);
    if (acks) this.send(acks);
  }

  /**
   * @param {number} bytesMax
   * @returns {AckRequest | undefined}
   */
  #take(bytesMax) {
    const parts = [];
    let [bytes, count] = [bytesOf(this.#bodyStart) + 1, 0];
    for (const each of this.#waiting) {
      const more = bytesOf(each.json) + 1;
      if (bytes + more > bytesMax) break;
      parts.push(each.json);
      bytes += more;
      count += each.count;
    }
    if (count === 0) return undefined;
    this.#waiting.splice(0, parts.length);
    if (this.#waiting.length === 0) {
      clearTimeout(this.#linger);
      this.#linger = undefined;
    }
    return { body: new JsonText(`${this.#bodyStart}${parts.join()}]}`), bytes, count };
  }
}

export { Acks, completed, failed, givenBack, postponed, retryMs };
