// Pushes messages in batches that fit the plan.
"use strict";
/** @import { Message, Receipt } from "./api.js" */
/** @import { Transport } from "./transport.js" */
const { PayloadTooLargeError, QueenError, RateLimitedError, errorOf } = require("./errors.js");
const { pushItem } = require("./messages.js");
const { Backoff } = require("./transport.js");

const BATCH_MESSAGES_MAX = 1000;
const BATCH_CHARS_MAX = 4 << 20;
// Further sends wait for their turn, so that they don't use up their retry time competing for the
// rate limit.
const CONCURRENT_SENDS_MAX = 16;

/**
 * `json` is the item as it was at the call, whatever the caller changes afterwards.
 * @typedef {{ message: Message, json: string, receipt?: Receipt }} Entry
 */

class Producer {
  #transport;
  #batchMax = BATCH_MESSAGES_MAX;
  #sends = 0;
  /** @type {((value?: unknown) => void)[]} */
  #waitingSends = [];

  /** @param {Transport} transport */
  constructor(transport) {
    this.#transport = transport;
  }

  /** @param {Iterable<Message>} messages */
  async send(messages) {
    /** @type {Entry[]} */
    const entries = Array.from(messages, (each) => {
      const message = { ...each, transactionId: each.transactionId || uuid7() };
      return { message, json: JSON.stringify(pushItem(message)) };
    });
    if (++this.#sends > CONCURRENT_SENDS_MAX)
      await new Promise((resolve) => this.#waitingSends.push(resolve));
    try {
      await this.#pushAll([...entries]);
      return entries.flatMap((entry) => entry.receipt ?? []);
    } catch (error) {
      if (error instanceof QueenError) {
        const value = entries.filter((entry) => !entry.receipt).map((entry) => entry.message);
        // Not enumerable, so that a logged error shows no payloads.
        Object.defineProperty(error, "unsent", { value, enumerable: false });
      }
      throw error;
    } finally {
      this.#sends--;
      this.#waitingSends.shift()?.();
    }
  }

  /**
   * Sends one batch at a time, which keeps the order. The retry time starts again with any progress.
   * @param {Entry[]} waiting
   */
  async #pushAll(waiting) {
    let size = this.#batchMax;
    let backoff = new Backoff(this.#transport);
    while (waiting.length > 0) {
      const batch = take(waiting, size);
      const half = Math.ceil(batch.length / 2);
      try {
        await this.#push(batch);
        size = Math.min(this.#batchMax, size + 1);
      } catch (error) {
        if (error instanceof PayloadTooLargeError && batch.length > 1) {
          size = half;
          if (error.reason === "too_many_messages") this.#batchMax = half;
        } else {
          // While other clients draw on the same rate limit, a large batch may never find enough tokens.
          if (error instanceof RateLimitedError && backoff.retries > 0) size = half;
          await backoff.waitOrThrow(error);
        }
      }
      waiting.unshift(...batch.filter((entry) => !entry.receipt));
      if (batch.some((entry) => entry.receipt)) backoff = new Backoff(this.#transport);
    }
  }

  /**
   * Gives each stored message its receipt, and throws if an item has failed.
   * @param {Entry[]} batch
   */
  async #push(batch) {
    const items = batch.map((entry) => JSON.parse(entry.json));
    const results = await this.#transport.attempt("POST", "push", { items });
    /** @type {Map<string, QueenError>} */
    const byPartition = new Map();
    for (const [index, entry] of batch.entries()) {
      const result = results[index];
      const partition = `${entry.message.queue}\n${entry.message.partition || "Default"}`;
      const earlier = byPartition.get(partition);
      if (result.status === "failed") {
        byPartition.set(partition, earlier ?? errorOf(201, result));
        continue;
      }
      entry.receipt = { transactionId: result.transaction_id, status: result.status };
      // A retry would store the failed message out of order.
      if (earlier && result.status !== "duplicate") earlier.temporary = false;
      if (result.warning) this.#transport.warnOnce(result.warning);
    }
    const errors = [...byPartition.values()];
    if (errors.length > 0) throw errors.find((error) => !error.temporary) ?? errors[0];
  }
}

/** The cell rules out old duplicates by the time in a UUIDv7; other ids may cost an index lookup. */
function uuid7() {
  const time = Date.now().toString(16).padStart(12, "0");
  return `${time.slice(0, 8)}-${time.slice(8)}-7${crypto.randomUUID().slice(15)}`;
}

/**
 * @param {Entry[]} waiting
 * @param {number} countMax
 */
function take(waiting, countMax) {
  let count = 0;
  for (
    let chars = 0;
    count < Math.min(countMax, waiting.length) && chars < BATCH_CHARS_MAX;
    count++
  ) {
    chars += waiting[count].json.length;
  }
  return waiting.splice(0, count);
}

module.exports = { Producer, uuid7 };
