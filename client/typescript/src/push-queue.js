// Combines waiting sends into pushes that fit the plan.
/** @import { Message, Receipt } from "./api.js" */
/** @import { AttemptOptions, Transport } from "./transport.js" */
import {
  PayloadTooLargeError,
  QueenError,
  QueueFullError,
  RateLimitedError,
  copyOf,
  errorOf,
} from "./errors.js";
import { hedged } from "./hedging.js";
import { Backoff, JsonText, RESPONSE_MS, sleep, startTimer } from "./transport.js";

const BATCH_MESSAGES_MAX = 1000;
// On a slow line, a push and the halves of a refused one must arrive well within a send's time limit.
const BATCH_CHARS_MAX = 512 << 10;
const SMALL_BATCH_MESSAGES = 10;
// On a slow line, a larger push would still be uploading when it is repeated for the sake of a stale
// connection.
const STALE_CONNECTION_CHARS_MAX = 64_000;
// New sends wait behind a pause, so it is short, unless `Retry-After` asks for more.
const PAUSE_MS_MAX = 1000;
const HOLD_CHECK_MS = 100;
// A single message can get a whole push refused with one of these.
const STATUSES_OF_ONE_MESSAGE = [400, 403, 413];

/**
 * `json` is the item as it was at the call, whatever the caller changes afterwards.
 * @typedef {{ message: Message, json: string, receipt?: Receipt, inDoubt?: boolean }} Entry
 * @typedef {Map<Send, Entry[]>} Batch
 * @typedef {{ seconds: number, isStrict: boolean }} TimeLimit
 */

/** @param {Entry} entry */
const partitionOf = ({ message }) => `${message.queue}\n${message.partition || "Default"}`;

/**
 * One call. Its deadline starts again whenever some of its messages are stored. Unless it
 * `isStrict`, the deadline also starts again when the messages of other sends are stored.
 */
class Send {
  inFlight = false;
  #ended = false;
  #transport;
  #options;
  #deadline = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /**
   * @param {Transport} transport
   * @param {Entry[]} entries
   * @param {TimeLimit & { onDeadline: () => void, onEnd: (error: unknown) => void }} options
   */
  constructor(transport, entries, options) {
    this.#transport = transport;
    this.#options = options;
    this.waiting = [...entries];
    this.queues = [...new Set(entries.map((entry) => entry.message.queue))];
    this.backoff = this.#startDeadline();
    this.#watchDeadline();
  }

  #startDeadline() {
    const { seconds } = this.#options;
    this.#deadline = performance.now() + (seconds > 0 ? seconds * 1000 : RESPONSE_MS);
    return new Backoff(this.#transport, seconds);
  }

  /** A restart sets no timer, because one push can restart thousands of deadlines. */
  #watchDeadline() {
    const watched = this.#deadline;
    this.#timer = startTimer(
      () => (this.#deadline > watched ? this.#watchDeadline() : this.#options.onDeadline()),
      Math.max(0, watched - performance.now()),
    );
  }

  noteOthersProgress() {
    if (!this.#options.isStrict) this.backoff = this.#startDeadline();
  }

  /**
   * Takes the results of the first waiting messages, and returns an error for each partition in
   * which one failed.
   * @param {any[]} results
   */
  record(results) {
    if (this.#ended) return [];
    /** @type {Map<string, { queue: string, error: QueenError }>} */
    const failures = new Map();
    const entries = this.waiting.splice(0, results.length);
    for (const [index, entry] of entries.entries()) {
      const result = results[index];
      const { queue } = entry.message;
      const key = partitionOf(entry);
      const earlier = failures.get(key);
      if (result.status === "failed") {
        const error = errorOf(201, result);
        failures.set(key, earlier ?? { queue, error });
        entry.inDoubt ||= error.inDoubt;
        continue;
      }
      entry.receipt = { transactionId: result.transaction_id, status: result.status };
      // A retry would store the failed message out of order.
      if (earlier && result.status !== "duplicate") earlier.error.temporary = false;
      if (result.warning) this.#transport.warnOnce(result.warning);
    }
    this.waiting.unshift(...entries.filter((entry) => !entry.receipt));
    if (this.waiting.length === 0) this.end(null);
    else if (entries.some((entry) => entry.receipt)) this.backoff = this.#startDeadline();
    for (const { error } of failures.values()) this.endUnlessRetried(error);
    return [...failures.values()];
  }

  /** @param {QueenError} error */
  endUnlessRetried(error) {
    if (!this.backoff.allowsRetry(error)) this.end(error);
  }

  /** @param {unknown} error */
  end(error) {
    if (this.#ended) return;
    this.#ended = true;
    clearTimeout(this.#timer);
    if (!(error instanceof QueenError)) return this.#options.onEnd(error);
    const own = copyOf(error);
    own.inDoubt = this.inFlight || this.waiting.some((entry) => entry.inDoubt);
    // Not enumerable, so that a logged error shows no payloads.
    const value = this.waiting.map((entry) => entry.message);
    this.#options.onEnd(Object.defineProperty(own, "unsent", { value, enumerable: false }));
  }
}

/** Has one push in flight, which keeps the order. The sends that arrive meanwhile share the next. */
class PushQueue {
  #transport;
  #options;
  /** @type {Set<Send>} */
  #sends = new Set();
  /** @type {AbortController | undefined} Aborted when no send is left. */
  #pushing;
  /** @type {(value?: unknown) => void} */
  #arrived = () => {};
  /** What the responses have shown of the plan's limits. */
  #plan;
  #size = BATCH_MESSAGES_MAX;
  /** @type {{ error: QueenError, backoff: Backoff } | undefined} */
  #failure;
  /** @type {Map<string, { until: number, error: QueenError }>} Other queues go on meanwhile. */
  #held = new Map();

  /**
   * @param {Transport} transport
   * @param {{ silenceMsMax?: number, takesTurns: boolean }} options
   */
  constructor(transport, options, plan = { batchMax: BATCH_MESSAGES_MAX, pacedUntil: 0 }) {
    this.#transport = transport;
    this.#options = options;
    this.#plan = plan;
  }

  /** An empty queue that keeps the same pace, but never waits for the pushes of this one. */
  fork() {
    return new PushQueue(this.#transport, this.#options, this.#plan);
  }

  /**
   * @param {Entry[]} entries
   * @param {TimeLimit} limit
   * @param {AbortSignal} [signal]
   * @returns {Promise<void>}
   */
  send(entries, limit, signal) {
    return new Promise((resolve, reject) => {
      const cancel = () => {
        const error = errorOf(0, { code: "cancelled", error: "the send was cancelled" });
        send.end(Object.assign(error, { cause: signal?.reason }));
      };
      signal?.addEventListener("abort", cancel);
      const send = new Send(this.#transport, entries, {
        ...limit,
        onDeadline: () => {
          const timeout = { code: "timeout", error: "the cell did not confirm the send in time" };
          send.end(this.#heldBy(send) ?? this.#failure?.error ?? errorOf(0, timeout));
        },
        onEnd: (error) => {
          signal?.removeEventListener("abort", cancel);
          this.#sends.delete(send);
          if (this.#sends.size === 0) this.#pushing?.abort("done"); // The default reason costs a stack trace.
          if (error) reject(error);
          else resolve();
        },
      });
      if (signal?.aborted) return cancel();
      this.#sends.add(send);
      if (this.#sends.size === 1) void this.#pushAll();
      this.#arrived();
    });
  }

  /** @param {Send} send */
  #heldBy(send) {
    return send.queues.map((queue) => this.#held.get(queue)).find(Boolean)?.error;
  }

  async #pushAll() {
    const { signal } = (this.#pushing = new AbortController());
    this.#size = this.#plan.batchMax;
    this.#failure = undefined;
    this.#held.clear();
    for (;;) {
      await sleep(this.#plan.pacedUntil - performance.now(), signal);
      if (signal.aborted) return;
      const batch = this.#take();
      try {
        await (batch.size > 0 ? this.#push(batch, signal) : this.#waitForSends());
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof QueenError) await sleep(this.#recover(batch, error), signal);
        else for (const send of batch.keys()) send.end(error);
      }
    }
  }

  #waitForSends() {
    return new Promise((resolve) => setTimeout((this.#arrived = resolve), HOLD_CHECK_MS));
  }

  /** The next push. Only its first send may be split. */
  #take() {
    for (const [queue, { until }] of this.#held) {
      if (until <= performance.now()) this.#held.delete(queue);
    }
    /** @type {Batch} */
    const batch = new Map();
    let [room, roomChars] = [this.#size, BATCH_CHARS_MAX];
    const blocked = new Set();
    for (const send of this.#sends) {
      const isBehind =
        blocked.size > 0 && send.waiting.some((one) => blocked.has(partitionOf(one)));
      if (isBehind || this.#heldBy(send)) {
        // No later send may overtake its messages in their partitions.
        if (!this.#options.takesTurns) {
          for (const entry of send.waiting) blocked.add(partitionOf(entry));
        }
        continue;
      }
      if (batch.size > 0 && (send.waiting.length > room || roomChars <= 0)) break;
      let count = 0;
      while (count < Math.min(room, send.waiting.length) && roomChars > 0) {
        roomChars -= send.waiting[count++].json.length;
      }
      batch.set(send, send.waiting.slice(0, count));
      room -= count;
    }
    return batch;
  }

  /**
   * @param {Batch} batch
   * @param {AbortSignal} signal
   */
  async #push(batch, signal) {
    const sentAt = performance.now();
    const { sent, results } = await this.#hedged(batch, signal);
    // A pause gathers nothing from a lone caller, who therefore gets a larger share of the rate
    // than a worker.
    const pauseMs = this.#transport.shortfallMs / (batch.size > 1 ? 1 : 2);
    this.#plan.pacedUntil = sentAt + Math.min(pauseMs, PAUSE_MS_MAX);
    this.#size = Math.min(this.#plan.batchMax, this.#size + Math.floor(this.#size / 4) + 1);
    this.#failure = undefined;
    for (const [send, entries] of sent) {
      for (const { queue, error } of send.record(results.splice(0, entries.length))) {
        if (error.temporary && !this.#held.has(queue))
          this.#hold(queue, error, send.backoff.delayMs(error));
      }
      if (this.#options.takesTurns && this.#sends.delete(send)) this.#sends.add(send);
    }
    const stored = sent.flatMap(([, entries]) => entries).filter((entry) => entry.receipt);
    if (stored.length > 0) this.#restartDeadlines(new Set(stored.map((one) => one.message.queue)));
  }

  /**
   * A send that only waits for its turn does not time out. One that waits for a stuck queue does.
   * @param {Set<string>} moving the queues that have just stored messages
   */
  #restartDeadlines(moving) {
    for (const send of this.#sends) {
      const isStuck = send.queues.some((queue) => this.#held.has(queue) && !moving.has(queue));
      if (!isStuck) send.noteOthersProgress();
    }
  }

  /**
   * @param {Batch} batch
   * @param {AbortSignal} signal
   */
  async #hedged(batch, signal) {
    const sends = [...batch.keys()];
    const chars = [...batch.values()].flat().reduce((sum, entry) => sum + entry.json.length, 0);
    const { silenceMsMax } = this.#options;
    const staleSilenceMs = Math.min(...sends.map((send) => send.backoff.staleSilenceMs()));
    const acceptsStale = staleSilenceMs > 0 && chars <= STALE_CONNECTION_CHARS_MAX;
    for (const send of sends) send.inFlight = true;
    try {
      return await hedged(
        (isRepeat, ended, repeatAfter) => {
          const onStale = acceptsStale ? () => repeatAfter(staleSilenceMs) : undefined;
          return this.#attempt(batch, { isRepeat, signal: ended, onStale });
        },
        () => Math.max(...sends.map((send) => send.backoff.silenceMs(chars, silenceMsMax))),
        signal,
      );
    } finally {
      for (const send of sends) send.inFlight = false;
    }
  }

  /**
   * Pushes the sends that have not ended, and resolves to them and their results.
   * @param {Batch} batch
   * @param {AttemptOptions} options
   */
  async #attempt(batch, options) {
    const sent = [...batch].filter(([send]) => this.#sends.has(send));
    if (sent.length === 0) return { sent, results: [] };
    const entries = sent.flatMap(([, each]) => each);
    for (const entry of entries) entry.inDoubt ||= options.isRepeat;
    const body = new JsonText(`{"items":[${entries.map((entry) => entry.json).join(",")}]}`);
    return { sent, results: await this.#transport.attempt("POST", "push", body, options) };
  }

  /**
   * @param {string} queue
   * @param {QueenError} error
   * @param {number} ms
   */
  #hold(queue, error, ms) {
    this.#held.set(queue, { until: performance.now() + ms, error });
  }

  /**
   * After a whole push has failed: splits it, or ends the sends that can't be retried.
   * @param {Batch} batch
   * @param {QueenError} error
   * @returns the milliseconds until the next push
   */
  #recover(batch, error) {
    const entries = [...batch.values()].flat();
    const half = Math.ceil(entries.length / 2);
    const parts = error instanceof PayloadTooLargeError ? entries.length : batch.size;
    if (parts > 1 && STATUSES_OF_ONE_MESSAGE.includes(error.status)) {
      this.#size = half;
      if (error.reason === "too_many_messages") this.#plan.batchMax = half;
      return 0;
    }
    for (const entry of entries) entry.inDoubt ||= error.inDoubt;
    for (const send of batch.keys()) send.endUnlessRetried(error);
    if (!error.temporary || this.#sends.size === 0) return 0;
    // While other clients draw on the same rate limit, a large batch may never find enough tokens.
    if (
      error instanceof RateLimitedError &&
      this.#failure &&
      entries.length > SMALL_BATCH_MESSAGES
    ) {
      this.#size = half;
    }
    const backoff = this.#failure?.backoff ?? new Backoff(this.#transport);
    const delayMs = Math.min(backoff.delayMs(error), error.retryAfter * 1000 + PAUSE_MS_MAX);
    if (error instanceof QueueFullError) {
      for (const { message } of entries) this.#hold(message.queue, error, delayMs);
      return 0;
    }
    this.#failure = { error, backoff };
    return delayMs;
  }
}

export { PushQueue };
