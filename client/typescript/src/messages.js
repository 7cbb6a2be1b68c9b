// Outgoing messages and their JSON.
/** @import { Message } from "./api.js" */

const FIELDS = ["queue", "data", "partition", "delaySeconds", "headers", "transactionId"];

/**
 * Rejects a misspelt option: an ignored `delay` would run tomorrow's job now.
 * @param {object} options
 * @param {string[]} accepted
 */
function checkNames(options, accepted) {
  const unknown = Object.keys(options).filter((name) => !accepted.includes(name));
  if (unknown.length > 0) {
    throw new TypeError(`unknown option ${unknown.join(", ")}; accepted: ${accepted.join(", ")}`);
  }
}

/**
 * The message as an item of a push. The delay is rounded up, so that a job is never early.
 * @param {Message} message
 */
function pushItem(message) {
  checkNames(message, FIELDS);
  const { data = null, delaySeconds = 0, ...fields } = message;
  if (!Number.isFinite(delaySeconds)) {
    throw new TypeError(`delaySeconds must be a finite number, got ${delaySeconds}`);
  }
  return {
    ...fields,
    payload: data,
    delaySeconds: delaySeconds > 0 ? Math.ceil(delaySeconds) : undefined,
  };
}

/** @param {unknown} value */
const encode = (value) => new TextEncoder().encode(JSON.stringify(value ?? null));

export { checkNames, encode, pushItem };
