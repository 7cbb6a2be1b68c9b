// HTTP requests and their retries.
"use strict";
/** @import { Logger } from "./api.js" */
const { QueenError, RateLimitedError, errorOf } = require("./errors.js");

// A cell responds within 35 s, plus the time that a long poll asks for.
const RESPONSE_MS = 65_000;
const BACKOFF_FIRST_MS = 100;
const BACKOFF_MAX_MS = 5_000;
const WARNINGS_MAX = 100;
const NOT_CONNECTED = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$/;
const UNTRUSTED = /CERT|UNABLE_TO_VERIFY/;

/**
 * Resolves after the time, or as soon as the signal aborts.
 * @param {number} ms
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
function sleep(ms, signal) {
  return new Promise((resolve) => {
    const timer = setTimeout(wake, signal?.aborted ? 0 : Math.max(0, ms));
    signal?.addEventListener("abort", wake);
    function wake() {
      clearTimeout(timer);
      signal?.removeEventListener("abort", wake);
      resolve();
    }
  });
}

/** Exponential backoff with jitter for one call. No delay is shorter than `Retry-After`. */
class Backoff {
  retries = 0;
  inDoubt = false;
  #stepMs = BACKOFF_FIRST_MS;
  #transport;
  #deadline;

  /** @param {Transport} transport */
  constructor(transport, seconds = transport.retrySeconds) {
    this.#transport = transport;
    this.#deadline = performance.now() + seconds * 1000;
  }

  /** @param {QueenError} error */
  delayMs(error) {
    const delayMs = error.retryAfter * 1000 + (this.#stepMs * (1 + Math.random())) / 2;
    this.#stepMs = Math.min(this.#stepMs * 2, error.retryAfter * 1000 || BACKOFF_MAX_MS);
    this.retries++;
    if (!(error instanceof RateLimitedError))
      this.#transport.warn(`request failed: ${error.message}`);
    return delayMs;
  }

  /** @param {unknown} error */
  async waitOrThrow(error) {
    if (!(error instanceof QueenError)) throw error;
    this.inDoubt = error.inDoubt ||= this.inDoubt;
    if (!error.temporary || performance.now() + error.retryAfter * 1000 >= this.#deadline)
      throw error;
    await sleep(this.delayMs(error));
  }
}

class Transport {
  #url;
  #headers;
  #logger;
  /** @type {Set<string>} */
  #warned = new Set();

  /** @param {{ url: string, key: string, retrySeconds: number, logger: Logger }} settings */
  constructor({ url, key, retrySeconds, logger }) {
    this.retrySeconds = retrySeconds;
    this.#url = url.replace(/\/+$/, "");
    this.#headers = { authorization: `Bearer ${key}`, "content-type": "application/json" };
    this.#logger = logger;
  }

  /**
   * Retries temporary errors. A request that may have been carried out must be idempotent for that.
   * @param {string} method
   * @param {string} path
   * @param {unknown} body
   * @param {{ idempotent?: boolean, backoff?: Backoff }} options
   */
  async request(method, path, body, { idempotent = true, backoff = new Backoff(this) } = {}) {
    for (;;) {
      try {
        return await this.attempt(method, path, body);
      } catch (error) {
        if (error instanceof QueenError && error.inDoubt && !idempotent) throw error;
        await backoff.waitOrThrow(error);
      }
    }
  }

  /**
   * Sends one request, and resolves to the JSON of the response, or to null if it has no body.
   * @param {string} method
   * @param {string} path
   * @param {unknown} body
   * @param {{ timeoutMs?: number, signal?: AbortSignal }} options
   * @returns {Promise<any>}
   */
  async attempt(method, path, body, { timeoutMs = RESPONSE_MS, signal } = {}) {
    const request = new Request(this.#url + (path.startsWith("/") ? path : `/api/v1/${path}`), {
      method,
      headers: this.#headers,
      body: body == null ? null : JSON.stringify(body),
      redirect: "manual",
    });
    const controller = new AbortController();
    const abort = () => controller.abort(new Error("timed out"));
    const timer = setTimeout(abort, timeoutMs);
    signal?.addEventListener("abort", abort);
    let response, text;
    try {
      response = await fetch(request, { signal: controller.signal });
      // A response that has begun may hold leased jobs, so only the time-out ends it.
      signal?.removeEventListener("abort", abort);
      text = await response.text();
    } catch (failure) {
      throw connectionError(this.#url, failure);
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
    }
    const result = read(response, text);
    const ignored = response.headers.get("x-queen-ignored");
    if (ignored) this.warnOnce(`the cell ignores these fields: ${ignored}`);
    return result;
  }

  /**
   * @param {string} text
   * @param {[error?: unknown]} details
   */
  warn(text, ...details) {
    this.#logger.warn(`queencell: ${text}`, ...details);
  }

  /** @param {string} text */
  warnOnce(text) {
    if (this.#warned.has(text) || this.#warned.size >= WARNINGS_MAX) return;
    this.#warned.add(text);
    this.warn(text);
  }
}

/**
 * @param {string} url
 * @param {any} failure what `fetch` threw
 */
function connectionError(url, failure) {
  const cause = failure.cause ?? failure;
  const text = `no response from ${url}: ${cause.message || cause.code}`;
  const error = errorOf(0, { code: "connection_failed", error: text });
  error.cause = cause;
  error.temporary = !UNTRUSTED.test(cause.code);
  error.inDoubt = error.temporary && !NOT_CONNECTED.test(cause.code);
  return error;
}

/**
 * @param {Response} response
 * @param {string} text
 */
function read({ ok, status, headers }, text) {
  if (status === 200 && headers.get("content-type")?.startsWith("text/plain")) return text;
  let body;
  try {
    body = text ? JSON.parse(text) : null;
    if (ok) return body;
  } catch {
    body = null;
  }
  const error = errorOf(status, body ?? { error: `unexpected response: ${text.slice(0, 200)}` });
  error.retryAfter = Number(headers.get("retry-after")) || 0;
  error.inDoubt = status >= 500 && status !== 507 && headers.get("x-queen-done") !== "no";
  throw error;
}

module.exports = { Backoff, Transport, sleep };
