// The client's calls, which api.d.ts documents.
/** @import * as api from "./api.js" */
import { completed } from "./acks.js";
import {
  ForbiddenError,
  InvalidRequestError,
  LeaseLostError,
  PayloadTooLargeError,
  errorOf,
} from "./errors.js";
import { jobPath, jobStateOf } from "./job-state.js";
import { Delivery } from "./lease.js";
import { checkNames, pushItem } from "./messages.js";
import { Producer, traceContext, uuid7 } from "./producer.js";
import { targetBody, targetOf, targetPath } from "./targets.js";
import { oneOffFields, timerOf, timerOperation, timerPath } from "./timers.js";
import { Backoff, JsonText, Transport } from "./transport.js";
import { Turns } from "./turns.js";
import { Worker } from "./worker.js";

// A program that runs without these would break its order, or store its secrets in the clear.
const ESSENTIAL_OPTIONS = ["delivery", "encryptionEnabled"];
const LONG_POLL_PATH = /^(\/api\/v1\/)?(pop|ephemeral\/pop|fetch)\b/;
const URL_ADVICE = "pass url or set QUEEN_URL, beginning with https:// or http://";
const KEY_ADVICE = "pass key or set QUEEN_KEY to an API key";

/**
 * A secret file ends in a newline, and Docker keeps the quotes of an environment file.
 * @param {string} value
 */
const unquoted = (value) => value.replace(/^[\s"']+|[\s"']+$/g, "");

/** @param {unknown} error */
const isAlwaysRefused = (error) =>
  (error instanceof InvalidRequestError || error instanceof PayloadTooLargeError) && !error.inDoubt;

/** @implements {api.Queen} */
class Queen {
  /** A build loads modules without their secrets, so a missing setting fails only a call. */
  #missingSetting;
  #uncheckedTransport;
  #producer;
  #turns;
  /** @type {Set<Worker>} */
  #workers = new Set();

  /** @param {api.QueenOptions} options */
  constructor(options = {}) {
    checkNames(options, ["url", "key", "retrySeconds", "logger"]);
    const env = globalThis.process?.env ?? {};
    const { retrySeconds = 60, logger = console } = options;
    const url = unquoted(options.url ?? env.QUEEN_URL ?? "").replace(
      /(?<!\/)\/(api\/v1|console)\/?$/,
      "",
    );
    const key = unquoted(options.key ?? env.QUEEN_KEY ?? "").replace(/^Bearer /, "");
    if (url && !/^https?:\/\//.test(url)) throw new TypeError(URL_ADVICE);
    if (/[^ -~]/.test(key)) throw new TypeError(KEY_ADVICE);
    if (!url || !key) this.#missingSetting = url ? KEY_ADVICE : URL_ADVICE;
    this.#uncheckedTransport = new Transport({ url, key, retrySeconds, logger });
    this.#producer = new Producer(this.#uncheckedTransport);
    this.#turns = new Turns(this.#uncheckedTransport);
  }

  get #transport() {
    this.#checkSettings();
    return this.#uncheckedTransport;
  }

  #checkSettings() {
    if (this.#missingSetting) throw new TypeError(this.#missingSetting);
  }

  /** @type {api.Queen["send"]} */
  async send(queue, data, options) {
    const { timeoutSeconds, signal, ...fields } = /** @type {api.CallOptions} */ (options ?? {});
    const [receipt] = await this.sendMany([{ ...fields, queue, data }], { timeoutSeconds, signal });
    return receipt;
  }

  /** @type {api.Queen["sendMany"]} */
  async sendMany(messages, options = {}) {
    this.#checkSettings();
    return this.#producer.send(messages, options);
  }

  /** @type {api.Queen["getJob"]} */
  async getJob(queue, transactionId, options = {}) {
    return jobStateOf(await this.#transport.request("GET", jobPath(queue, transactionId, options)));
  }

  /** @type {api.Queen["declare"]} */
  async declare(queue, options = {}) {
    // The cell takes only null for "off", since Queen MQ's clients send false unasked.
    if (options.encryptionEnabled === false) options = { ...options, encryptionEnabled: null };
    const { ignoredOptions } = await this.#transport
      .request("POST", "configure", { queue, options })
      .catch((error) => {
        const names = error instanceof ForbiddenError ? error.differingOptions : [];
        if (names.length === 0 || names.some((name) => ESSENTIAL_OPTIONS.includes(name)))
          throw error;
        this.#transport.warnOnce(
          `queue ${queue} keeps its options, because changing ${names.join(", ")} needs the scope admin`,
        );
        return {};
      });
    if (ignoredOptions?.length > 0) {
      this.#transport.warnOnce(
        `the cell ignores these queue options: ${ignoredOptions.join(", ")}`,
      );
    }
  }

  /** @type {api.Queen["schedule"]} */
  async schedule(queue, key, cron, data, options = {}) {
    checkNames(options, ["timeZone", "missed", "overlap", "jitterSeconds", "partition", "headers"]);
    return this.#putTimer({ ...timerOperation(queue, key, data), cron, ...options });
  }

  /** @type {api.Queen["setTimer"]} */
  async setTimer(queue, key, data, options) {
    const fields = { ...oneOffFields(options ?? {}), ...traceContext() };
    return this.#putTimer(
      { ...timerOperation(queue, key, data), ...fields },
      options.timeoutSeconds,
    );
  }

  /** @type {api.Queen["getTimer"]} */
  async getTimer(queue, key) {
    const result = await this.#transport.request("GET", timerPath(queue, key));
    return result.found ? timerOf(result) : null;
  }

  /** @type {api.Queen["cancelTimer"]} */
  async cancelTimer(queue, key) {
    return (await this.#transport.request("DELETE", timerPath(queue, key))).ok;
  }

  /** @type {api.Queen["setTarget"]} */
  async setTarget(queue, url, options = {}) {
    await this.#transport.request("PUT", targetPath(queue), targetBody(url, options));
  }

  /** @type {api.Queen["getTarget"]} */
  async getTarget(queue) {
    return this.#transport.request("GET", targetPath(queue)).then(targetOf, (error) => {
      if (error.code !== "target_not_found") throw error;
      return null;
    });
  }

  /** @type {api.Queen["removeTarget"]} */
  async removeTarget(queue) {
    await this.#transport.request("DELETE", targetPath(queue));
  }

  /** @type {api.Queen["work"]} */
  async work(queue, handler, options = {}) {
    const worker = new Worker(this.#transport, queue, handler, options);
    this.#workers.add(worker);
    await worker.run().finally(() => this.#workers.delete(worker));
  }

  isHealthy() {
    return !this.#missingSetting && ![...this.#workers].some((worker) => worker.allHandlersHang);
  }

  /** @type {api.Queen["complete"]} */
  async complete(job, results = [], options = {}) {
    checkNames(options, ["kv"]);
    const delivery = Delivery.of(job);
    if (!delivery || delivery.settling) {
      throw new TypeError("a job can be completed once, and only while a worker's handler runs it");
    }
    const ack = { type: "ack", consumerGroup: delivery.group, ...completed(delivery) };
    const trace = traceContext();
    const pushes = Array.from(results, (result) => ({
      ...pushItem(result),
      ...trace,
      type: "push",
      ...(result.transactionId ? { skipDuplicate: true } : { transactionId: uuid7() }),
    }));
    // Encoded at once, since the caller may change its data while the call waits for its turn.
    const body = new JsonText(JSON.stringify({ operations: [ack, ...pushes], ...options }));
    delivery.transaction = this.#turns.take(delivery, () =>
      this.#commit(delivery, body).catch((error) => {
        if (isAlwaysRefused(error)) delivery.refusal = error;
        throw error;
      }),
    );
    try {
      await delivery.transaction;
    } finally {
      delivery.transaction = undefined;
    }
  }

  /** @type {api.Queen["request"]} */
  async request(method, path, body, options) {
    const idempotent = options?.idempotent || method.toUpperCase() === "GET";
    const mayWait = LONG_POLL_PATH.test(path);
    return this.#transport.request(method, path, body, { idempotent, mayWait });
  }

  /**
   * @param {{ queue: string, timerKey: string, [field: string]: unknown }} operation
   * @param {number} [timeoutSeconds]
   */
  async #putTimer(operation, timeoutSeconds) {
    const { results } = await this.#transport.requestWithin(timeoutSeconds, "POST", "timers", {
      operations: [operation],
    });
    const [{ deliverAt, warning }] = results;
    const { queue, timerKey } = operation;
    if (warning) this.#transport.warnOnce(`schedule ${timerKey} of queue ${queue}: ${warning}`);
    return new Date(deliverAt);
  }

  /**
   * Only one transaction can commit for a delivery, so a retry is safe.
   * @param {Delivery} delivery
   * @param {JsonText} body
   */
  async #commit(delivery, body) {
    const backoff = new Backoff(this.#transport);
    const result = await this.#transport.request("POST", "transaction", body, { backoff });
    delivery.committed =
      result.success ||
      // Only a generated id is refused as a duplicate, and only this transaction can have stored it.
      result.reason === "duplicate" ||
      result.code === "already_committed" ||
      (result.code === "maybe_committed" && backoff.inDoubt);
    if (delivery.committed) return;
    if (backoff.inDoubt) {
      result.error = `an earlier attempt may have committed; the retry got: ${result.error}`;
    }
    const error = errorOf(200, result);
    error.inDoubt = backoff.inDoubt;
    if (error instanceof LeaseLostError) delivery.lose(error);
    throw error;
  }
}

export { Queen };
