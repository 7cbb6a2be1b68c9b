// A worker's outgoing acknowledgements.
/** @import { Postpone } from "./errors.js" */
/** @import { Delivery } from "./lease.js" */
/** @import { Transport } from "./transport.js" */
import { PermanentFailure, RetryLater } from "./errors.js";
import { encode } from "./messages.js";
import { Backoff } from "./transport.js";

// How long an acknowledgement waits for a pop to carry it, and for others to share its request.
const LINGER_MS = 50;
const POP_BODY_BYTES_MAX = 60_000;
const ERROR_CHARS_MAX = 1000;
const FRAMES_MAX = 5;
const CAUSES_MAX = 3;
// A getter can make a chain of causes endless.
const CHAIN_MAX = 100;
const CAUSE_CHARS_MAX = 300;
const RETRY_MS_MAX = 2 ** 31 - 1;

/** @typedef {Delivery["ids"] & { status: string }} Ack */
/** @typedef {{ consumerGroup?: string, acknowledgments: Ack[] }} AckBody */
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

/** @param {any} thrown */
function textOf(thrown) {
  try {
    return thrown?.constructor === Object ? JSON.stringify(thrown) : String(thrown);
  } catch {
    return "a value that has no text";
  }
}

/**
 * The deepest causes. If `fetch` has tried several addresses, an `AggregateError` holds them.
 * @param {any} thrown
 */
function causesOf(thrown) {
  const chain = new Set([thrown]);
  for (const error of chain) {
    const cause = error?.cause ?? error?.errors?.[0];
    if (cause != null && chain.size < CHAIN_MAX) chain.add(cause);
  }
  return [...chain].slice(1).slice(-CAUSES_MAX);
}

/**
 * The error, the innermost frames of its stack outside Node and this library, and its causes.
 * @param {any} thrown
 */
function describe(thrown) {
  try {
    const text = textOf(thrown).slice(0, ERROR_CHARS_MAX);
    const causes = causesOf(thrown).map(
      (each) => `\nCaused by: ${textOf(each).slice(0, CAUSE_CHARS_MAX)}`,
    );
    const frames = (String(thrown?.stack).match(/^ +at .*/gm) ?? [])
      .filter((frame) => !/[ (]node:|<anonymous>\)|queencell.src/.test(frame))
      .slice(0, FRAMES_MAX)
      // The folder of a deployment is left out.
      .map((frame) => `\n  ${frame.trim().replace(/[^ (]*\/(?=[^/]+\/)/, "")}`);
    return [text, ...frames, ...causes].join("").replaceAll("\0", "").toWellFormed();
  } catch {
    return "the handler threw a value that has no text";
  }
}

/** Holds acknowledgements for the next pop, and sends them alone if no pop leaves soon. */
class Acks {
  #transport;
  #group;
  #leaseSeconds;
  /** @type {Ack[]} */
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
    this.#group = group;
    this.#leaseSeconds = leaseSeconds;
  }

  /**
   * @param {Ack[]} acks these leave in one request
   * @param {number} pauseMs the pause between pops, which they outwait
   */
  add(acks, pauseMs) {
    if (acks.length === 0) return;
    this.#waiting.push(...acks);
    // The lease of a finished job is not renewed.
    const lingerMs = LINGER_MS + Math.min(2 * pauseMs, (this.#leaseSeconds * 1000) / 4);
    this.#linger ??= setTimeout(() => this.send(this.#take()), lingerMs);
  }

  takeForPop() {
    const fits = this.#waiting.length > 0 && encode(this.#waiting).length <= POP_BODY_BYTES_MAX;
    return fits ? this.#take() : null;
  }

  /** Resolves when all acknowledgements are sent, or given up. */
  async flush() {
    if (this.#waiting.length > 0) this.send(this.#take());
    await Promise.all(this.#requests.keys());
  }

  abandon() {
    for (const request of this.#requests.values()) request.abort();
  }

  /** @param {AckBody} body */
  send(body, { repeated = false } = {}) {
    const backoff = new Backoff(this.#transport, this.#leaseSeconds);
    const controller = new AbortController();
    const request = this.#transport
      .request("POST", "ack/batch", body, { backoff, signal: controller.signal })
      .then((/** @type {AckResult[]} */ results) => {
        // The cell also refuses an acknowledgement that an earlier attempt has carried out.
        if (!repeated && !backoff.inDoubt) this.logRefused(results);
      })
      .catch((error) => {
        const count = body.acknowledgments.length;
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

  /** @returns {AckBody} */
  #take() {
    clearTimeout(this.#linger);
    this.#linger = undefined;
    return { consumerGroup: this.#group, acknowledgments: this.#waiting.splice(0) };
  }
}

export { Acks, completed, describe, failed, givenBack, postponed, retryMs };
