// Timers, which include schedules, and their JSON.
/** @import { Timer, TimerOptions } from "./api.js" */
import { checkNames, encode } from "./messages.js";

/**
 * @param {string} queue
 * @param {string} key
 */
const timerPath = (queue, key) => `timers/${encodeURIComponent(queue)}/${encodeURIComponent(key)}`;

/**
 * @param {string} queue
 * @param {string} timerKey
 * @param {unknown} data
 */
function timerOperation(queue, timerKey, data) {
  return { op: "schedule", queue, timerKey, payload: encode(data).toBase64() };
}

/**
 * The delay is rounded up, so that a job is never early.
 * @param {TimerOptions} options
 */
function oneOffFields(options) {
  checkNames(options, [
    "delaySeconds",
    "at",
    "partition",
    "headers",
    "transactionId",
    "timeoutSeconds",
  ]);
  const { delaySeconds, at, partition, headers, transactionId } = options;
  const ms = at instanceof Date ? at.getTime() - Date.now() : (delaySeconds ?? NaN) * 1000;
  if (!Number.isFinite(ms) || (at != null && delaySeconds != null)) {
    throw new TypeError("pass either delaySeconds, a finite number, or at, a valid Date");
  }
  // If the timer fires between two attempts to set it, the queue drops the second message by `txn`.
  return {
    partition,
    headers,
    delayMs: Math.max(0, Math.ceil(ms)),
    txn: transactionId || crypto.randomUUID(),
  };
}

/**
 * @param {any} found
 * @returns {Timer<any>}
 */
function timerOf({ deliverAt, payload, encrypted, partition, headers, cron, lastError }) {
  return {
    at: new Date(deliverAt),
    data: encrypted ? null : dataOf(payload),
    partition,
    headers: (!encrypted && headers) || {},
    cron: cron ?? null,
    lastError: lastError ?? null,
  };
}

/** @param {string} payload */
function dataOf(payload) {
  try {
    return JSON.parse(new TextDecoder().decode(Uint8Array.fromBase64(payload)));
  } catch {
    return null;
  }
}

export { oneOffFields, timerOf, timerOperation, timerPath };
