// A worker's outgoing acknowledgements.
"use strict";
/** @import { Delivery } from "./lease.js" */
/** @import { Transport } from "./transport.js" */
const { PermanentFailure } = require("./errors.js");
const { encode } = require("./messages.js");
const { Backoff } = require("./transport.js");

// How long an acknowledgement waits for a pop to carry it, and for others to share its request.
const LINGER_MS = 50;
const POP_BODY_BYTES_MAX = 60_000;
const ERROR_CHARS_MAX = 1000;

/** @typedef {Delivery["ids"] & { status: string }} Ack */
/** @typedef {{ consumerGroup?: string, acknowledgments: Ack[] }} AckBody */

/** @param {Delivery} delivery */
const completed = ({ ids }) => ({ ...ids, status: "completed" });

/** @param {Delivery} delivery */
const givenBack = ({ ids }) => ({ ...ids, status: "retry", giveBack: true });

/**
 * @param {Delivery} delivery
 * @param {unknown} thrown
 */
function failed({ ids }, thrown) {
  const status = thrown instanceof PermanentFailure ? "dlq" : "failed";
  const error = describe(thrown).slice(0, ERROR_CHARS_MAX).replaceAll("\0", "").toWellFormed();
  return { ...ids, status, error, retriesPerMessage: true };
}

/** @param {unknown} thrown */
function describe(thrown) {
  try {
    return thrown?.constructor === Object ? JSON.stringify(thrown) : String(thrown);
  } catch {
    return "the handler threw a value that has no text";
  }
}

/** Holds acknowledgements for the next pop, and sends them alone if no pop leaves soon. */
class Acks {
  #transport;
  #group;
  #retrySeconds;
  /** @type {Ack[]} */
  #waiting = [];
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #linger;
  /** @type {Set<Promise<void>>} */
  #requests = new Set();

  /**
   * @param {Transport} transport
   * @param {string | undefined} group
   * @param {number} leaseSeconds
   */
  constructor(transport, group, leaseSeconds) {
    this.#transport = transport;
    this.#group = group;
    this.#retrySeconds = leaseSeconds;
  }

  /** @param {Ack[]} acks these leave in one request */
  add(acks) {
    if (acks.length === 0) return;
    this.#waiting.push(...acks);
    this.#linger ??= setTimeout(() => this.send(this.#take()), LINGER_MS);
  }

  takeForPop() {
    const fits = this.#waiting.length > 0 && encode(this.#waiting).length <= POP_BODY_BYTES_MAX;
    return fits ? this.#take() : null;
  }

  /** Resolves when all acknowledgements are sent, or given up. */
  async flush() {
    if (this.#waiting.length > 0) this.send(this.#take());
    await Promise.all(this.#requests);
  }

  /** @param {AckBody} body */
  send(body, { repeated = false } = {}) {
    const backoff = new Backoff(this.#transport, this.#retrySeconds);
    const request = this.#transport
      .request("POST", "ack/batch", body, { backoff })
      .then((results) => {
        // The cell also refuses an acknowledgement that an earlier attempt has carried out.
        if (!repeated && !backoff.inDoubt) this.logRefused(results);
      })
      .catch((error) => {
        const count = body.acknowledgments.length;
        this.#transport.warn(`could not acknowledge ${count} jobs, which may run again: ${error}`);
      })
      .finally(() => this.#requests.delete(request));
    this.#requests.add(request);
  }

  /** @param {{ success?: boolean, error?: string }[]} results */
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

module.exports = { Acks, completed, failed, givenBack };
