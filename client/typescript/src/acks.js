// The acknowledgement for each outcome of a job.
/** @import { Postpone } from "./errors.js" */
/** @import { Delivery } from "./lease.js" */
import { PermanentFailure, RetryLater } from "./errors.js";
import { describe } from "./failures.js";

const RETRY_MS_MAX = 2 ** 31 - 1;

/** @typedef {Delivery["ids"] & { status: string }} Ack */

/** @param {Delivery} delivery */
const completed = ({ ids }) => ({ ...ids, status: "completed" });

/** @param {Delivery} delivery */
const givenBack = ({ ids }) => ({ ...ids, status: "retry", giveBack: true });

/**
 * @param {Delivery} delivery
 * @param {Postpone} request
 */
function postponed({ ids }, request) {
  return { ...ids, status: "retry", postponeMs: retryMs(request), retriesPerMessage: true };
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

export { completed, failed, givenBack, postponed, retryMs };
