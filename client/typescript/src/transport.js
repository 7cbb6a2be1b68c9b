// HTTP requests and their retries.
/** @import { Logger } from "./api.js" */
import { QueenError, RateLimitedError, errorOf } from "./errors.js";
import { hedged } from "./hedging.js";
import { fetchClient } from "./http-fetch.js";

// A cell responds within 35 s, plus the time that a long poll asks for.
const RESPONSE_MS = 65_000;
const SLOW_UPLOAD_BYTES_PER_MS = 64;
const ATTEMPT_MS_MIN = 2000;
// A busy cell may hold a response back for 28 s.
const SILENCE_MS_MAX = 30_000;
const STALE_SILENCE_MS_MAX = 1000;
// Pushes, pops and `complete` slow down when less than this part of the burst of requests is left.
const RESERVE_OF_BURST = 0.4;
const RATE_LIMIT_WARNING =
  "the plan's rate limit is reached, so sends and jobs wait; batches and concurrency save requests";
// This refusal has the code of the rate limit, and names its own.
const LONG_POLL_LIMIT = /too many waiting pops[^"]*/;
const BACKOFF_FIRST_MS = 100;
const BACKOFF_MAX_MS = 5_000;
const WARNINGS_MAX = 100;

/**
 * Cloudflare Workers tie each timer, signal and connection to the request that has created it, and
 * drop them when that request ends. So no call there may wait for the call of another request.
 */
const isolatesRequests = () =>
  globalThis.navigator?.userAgent === "Cloudflare-Workers" || "WebSocketPair" in globalThis;

/**
 * `setTimeout` alone fires at once if the time is beyond 24.8 days.
 * @param {() => void} action
 * @param {number} ms
 */
const startTimer = (action, ms) => setTimeout(action, Math.min(ms, 2 ** 31 - 1));

/** Lets the event loop run once. A timer would take a millisecond. */
const nextTurn = () => new Promise((resolve) => (globalThis.setImmediate ?? setTimeout)(resolve));

/**
 * Resolves after the time, or as soon as the signal aborts.
 * @param {number} ms
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
function sleep(ms, signal) {
  if (ms <= 0 || signal?.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const timer = startTimer(wake, ms);
    signal?.addEventListener("abort", wake);
    function wake() {
      clearTimeout(timer);
      signal?.removeEventListener("abort", wake);
      resolve();
    }
  });
}

/** A request body that is already JSON. Parsing it again would round the numbers of `JSON.rawJSON`. */
class JsonText {
  #text;

  /** @param {string} text */
  constructor(text) {
    this.#text = text;
  }

  /** @param {unknown} body */
  static of(body) {
    return body instanceof JsonText ? body.#text : JSON.stringify(body);
  }
}

/** Exponential backoff with jitter for one call. No delay is shorter than `Retry-After`. */
class Backoff {
  inDoubt = false;
  #stepMs = BACKOFF_FIRST_MS;
  #transport;
  #deadline;
  #hasRetries;
  #isStrict;

  /**
   * Unless the deadline `isStrict`, a last attempt starts at it.
   * @param {Transport} transport
   */
  constructor(transport, seconds = transport.retrySeconds, { isStrict = false } = {}) {
    this.#isStrict = isStrict;
    this.#transport = transport;
    this.#deadline = performance.now() + seconds * 1000;
    this.#hasRetries = seconds > 0;
  }

  /** How long an attempt may take. */
  attemptMs() {
    const left = this.#hasRetries ? this.#deadline - performance.now() : Infinity;
    return Math.min(Math.max(left, ATTEMPT_MS_MIN), RESPONSE_MS);
  }

  /**
   * How long an attempt may be silent before it is repeated, in case its connection is dead.
   * @param {number} bodyChars
   */
  silenceMs(bodyChars, msMax = SILENCE_MS_MAX) {
    if (!this.#hasRetries) return Infinity;
    const half = (this.#deadline - performance.now()) / 2;
    return Math.min(Math.max(half, ATTEMPT_MS_MIN), msMax) + bodyChars / SLOW_UPLOAD_BYTES_PER_MS;
  }

  /** The same on a stale connection. If it is not positive, no repeat could make up for a dead one. */
  staleSilenceMs() {
    return Math.min((this.#deadline - performance.now()) / 2, STALE_SILENCE_MS_MAX);
  }

  /** @param {QueenError} error */
  allowsRetry(error) {
    return error.temporary && performance.now() + error.retryAfter * 1000 < this.#deadline;
  }

  /** @param {QueenError} error */
  delayMs(error) {
    const delayMs = error.retryAfter * 1000 + (this.#stepMs * (1 + Math.random())) / 2;
    this.#stepMs = Math.min(this.#stepMs * 2, error.retryAfter * 1000 || BACKOFF_MAX_MS);
    if (!(error instanceof RateLimitedError))
      this.#transport.warn(`request failed: ${error.message}`);
    return delayMs;
  }

  /**
   * @param {unknown} error
   * @param {AbortSignal} [signal]
   */
  async waitOrThrow(error, signal) {
    if (!(error instanceof QueenError)) throw error;
    this.inDoubt = error.inDoubt ||= this.inDoubt;
    if (!this.allowsRetry(error)) throw error;
    const [delayMs, leftMs] = [this.delayMs(error), this.#deadline - performance.now()];
    if (this.#isStrict && delayMs >= leftMs) throw error;
    await sleep(Math.min(delayMs, leftMs), signal);
    if (signal?.aborted) throw error;
  }
}

/**
 * @typedef {{ status: number, headers: Pick<Headers, "get">, text: string }} Reply
 * @typedef {object} HttpRequest
 * @property {string} method
 * @property {Record<string, string>} headers
 * @property {string | null} body
 * @property {() => void} onResponse called before the response's body is read
 * @property {() => void} [onStale] lets the request use a connection that has been idle for so long
 *   that a gateway may have dropped it, and is called if it does
 */
/**
 * @typedef {object} HttpClient
 * @property {(url: URL, request: HttpRequest) => { reply: Promise<Reply>, abort(reason: Error): void }} start
 * @property {(url: URL) => void} [closeIdleConnections]
 */
/** @typedef {{ timeoutMs?: number, signal?: AbortSignal, isRepeat?: boolean, onStale?: () => void }} AttemptOptions */

class Transport {
  static client = fetchClient;

  /** How long the rate limit needs to refill its reserve of requests, as of the latest response. */
  shortfallMs = 0;
  /** How many requests the rate limit allows beyond that reserve. */
  spareRequests = Infinity;
  #url;
  #headers;
  /** @type {Set<string>} */
  #warned = new Set();

  /** @param {{ url: string, key: string, retrySeconds: number, logger: Logger }} settings */
  constructor({ url, key, retrySeconds, logger }) {
    this.retrySeconds = retrySeconds;
    this.#url = url.replace(/\/+$/, "");
    this.#headers = { authorization: `Bearer ${key}`, "content-type": "application/json" };
    this.logger = logger;
  }

  /**
   * Retries temporary errors. A request that may have been carried out must be idempotent for that.
   * One that `mayWait`, as a long poll does, gets the full time for each response, and no hedging.
   * @param {string} method
   * @param {string} path
   * @param {unknown} [body]
   * @param {{ idempotent?: boolean, backoff?: Backoff, mayWait?: boolean, signal?: AbortSignal }} options
   */
  async request(method, path, body, options = {}) {
    const { idempotent = true, backoff = new Backoff(this), mayWait, signal } = options;
    for (;;) {
      try {
        if (mayWait || !idempotent) return await this.attempt(method, path, body, { signal });
        return await hedged(
          (isRepeat, ended) => {
            backoff.inDoubt ||= isRepeat;
            const timeoutMs = backoff.attemptMs();
            return this.attempt(method, path, body, { timeoutMs, signal: ended, isRepeat });
          },
          () => backoff.silenceMs(JsonText.of(body ?? null).length),
          signal,
        );
      } catch (error) {
        if (error instanceof QueenError && error.inDoubt && !idempotent) throw error;
        await backoff.waitOrThrow(error, signal);
      }
    }
  }

  /**
   * An idempotent `request` that ends within the caller's time limit, if there is one. 0 allows one
   * attempt.
   * @param {number | undefined} seconds
   * @param {string} method
   * @param {string} path
   * @param {unknown} body
   */
  async requestWithin(seconds, method, path, body) {
    if (seconds == null) return this.request(method, path, body);
    const limit = new AbortController();
    const timer = seconds > 0 ? startTimer(() => limit.abort(), seconds * 1000) : undefined;
    const backoff = new Backoff(this, seconds, { isStrict: true });
    try {
      return await this.request(method, path, body, { backoff, signal: limit.signal });
    } catch (error) {
      if (!limit.signal.aborted) throw error;
      const timeout = errorOf(0, { code: "timeout", error: "the cell did not respond in time" });
      throw Object.assign(timeout, { inDoubt: true });
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Sends one request, and resolves to the JSON of the response, or to null if it has no body.
   * @param {string} method
   * @param {string} path
   * @param {unknown} body
   * @param {AttemptOptions} options
   * @returns {Promise<any>}
   */
  async attempt(method, path, body, options) {
    return (await this.exchange(method, path, body, options)).result;
  }

  /**
   * An `attempt` that also gives the size of the response.
   * @param {string} method
   * @param {string} path
   * @param {unknown} body
   * @param {AttemptOptions} options
   * @returns {Promise<{ result: any, chars: number }>}
   */
  async exchange(method, path, body, { timeoutMs = RESPONSE_MS, signal, isRepeat, onStale }) {
    const { client } = Transport;
    const url = new URL(this.#url + (path.startsWith("/") ? path : `/api/v1/${path}`));
    const json = body == null ? null : JsonText.of(body);
    // Whatever has silenced one connection, such as a NAT that forgets, has hit the others too.
    if (isRepeat) client.closeIdleConnections?.(url);
    const abort = () => request.abort(new Error("timed out"));
    // A response that has begun may hold leased jobs, so only the time-out ends it.
    const ignoreSignal = () => signal?.removeEventListener("abort", abort);
    const request = client.start(url, {
      method,
      headers: this.#headers,
      body: json,
      onResponse: ignoreSignal,
      onStale,
    });
    const timer = setTimeout(abort, timeoutMs + (json?.length ?? 0) / SLOW_UPLOAD_BYTES_PER_MS);
    signal?.addEventListener("abort", abort);
    let response;
    try {
      response = await request.reply;
    } catch (error) {
      if (!signal?.aborted) client.closeIdleConnections?.(url);
      throw error;
    } finally {
      clearTimeout(timer);
      ignoreSignal();
    }
    const { text } = response;
    [this.spareRequests, this.shortfallMs] = headroom(response.headers);
    if (this.shortfallMs > 0) this.warnOnce(RATE_LIMIT_WARNING);
    if (response.status === 429 && text.includes("rate_limited")) {
      const pollLimit = text.match(LONG_POLL_LIMIT);
      this.warnOnce(
        pollLimit ? `${pollLimit}, so new jobs can wait for some seconds` : RATE_LIMIT_WARNING,
      );
    }
    const result = read(response);
    const ignored = response.headers.get("x-queen-ignored");
    if (ignored) this.warnOnce(`the cell ignores these fields: ${ignored}`);
    return { result, chars: text.length };
  }

  /**
   * @param {string} text
   * @param {[error?: unknown]} details
   */
  warn(text, ...details) {
    this.logger.warn(`queencell: ${text}`, ...details);
  }

  /** @param {string} text */
  warnOnce(text) {
    if (this.#warned.has(text) || this.#warned.size >= WARNINGS_MAX) return;
    this.#warned.add(text);
    this.warn(text);
  }
}

/**
 * The spare requests, and the shortfall in milliseconds.
 * @param {Reply["headers"]} headers
 */
function headroom(headers) {
  const policy = headers.get("ratelimit-policy")?.match(/"requests";q=([1-9]\d*);w=(\d+)/);
  const state = headers.get("ratelimit")?.match(/"requests";r=(\d+);t=(\d+)/);
  if (!policy || !state || headers.get("ratelimit-enforced") === "false") return [Infinity, 0];
  const [burst, refillSeconds, left, debtSeconds] = [...policy.slice(1), ...state.slice(1)].map(
    Number,
  );
  const spare = left - Math.floor(RESERVE_OF_BURST * burst);
  const seconds = (Math.max(0, -spare) * refillSeconds) / burst + Math.max(0, debtSeconds - 1);
  return [Math.max(0, spare), 1000 * seconds];
}

/** @param {Reply} reply */
function read({ status, headers, text }) {
  if (status === 200 && headers.get("content-type")?.startsWith("text/plain")) return text;
  let body;
  try {
    body = text ? JSON.parse(text) : null;
    if (status >= 200 && status < 300) return body;
  } catch {
    body = null;
  }
  const error = errorOf(status, body ?? { error: `unexpected response: ${text.slice(0, 200)}` });
  error.retryAfter = Number(headers.get("retry-after")) || 0;
  error.inDoubt = status >= 500 && status !== 507 && headers.get("x-queen-done") !== "no";
  throw error;
}

export { Backoff, JsonText, RESPONSE_MS, Transport, isolatesRequests, nextTurn, sleep, startTimer };
