// The options of `work`, and their defaults.
/** @import { WorkOptions } from "./api.js" */
import { checkNames } from "./messages.js";

const COUNTS = /** @type {const} */ ([
  "concurrency",
  "batch",
  "leaseSeconds",
  "maxJobs",
  "maxOverdue",
]);
const LIMITS = /** @type {const} */ (["timeoutSeconds", "stopTimeoutSeconds"]);

/** @typedef {ReturnType<typeof settingsOf>} Settings */

/**
 * Numbers may be text, as they come from the environment.
 * @param {string} queue
 * @param {WorkOptions} options
 */
function settingsOf(queue, options) {
  checkNames(options, [...COUNTS, ...LIMITS, "group", "untilEmpty", "signal"]);
  const result = { ...options, concurrency: 1, leaseSeconds: 60, maxJobs: Infinity };
  for (const name of COUNTS.filter((each) => options[each] != null)) {
    const count = Number(options[name]);
    const least = name === "maxOverdue" ? 0 : 1;
    if (!Number.isInteger(count) || count < least) {
      throw new RangeError(`${name} must be an integer of at least ${least}, got ${options[name]}`);
    }
    result[name] = count;
  }
  for (const name of LIMITS.filter((each) => options[each] != null)) {
    result[name] = Number(options[name]);
    if (!(result[name] > 0)) throw new RangeError(`${name} must be above 0, got ${options[name]}`);
  }
  return { ...result, queue, maxOverdue: result.maxOverdue ?? result.concurrency };
}

export { settingsOf };
