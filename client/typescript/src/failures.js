// What the log and a dead letter say about a failed job.
/** @import { Job, Logger } from "./api.js" */
import { PermanentFailure } from "./errors.js";

const ERROR_CHARS_MAX = 1000;
const FRAMES_MAX = 5;
const CAUSES_MAX = 3;
// A getter can make a chain of causes endless.
const CHAIN_MAX = 100;
const CAUSE_CHARS_MAX = 300;

/**
 * A failure that makes a dead letter is an error, so that it reaches error trackers.
 * @param {Logger} logger
 * @param {Pick<Job, "transactionId" | "queue" | "lastAttempt">} job
 * @param {unknown} thrown
 */
function logFailure(logger, { transactionId, queue, lastAttempt }, thrown) {
  const text = `queencell: job ${transactionId} of queue ${queue} failed`;
  if (lastAttempt || thrown instanceof PermanentFailure) {
    (logger.error ?? logger.warn).call(logger, `${text} and becomes a dead letter`, thrown);
  } else logger.warn(text, thrown);
}

/** @param {any} thrown */
function textOf(thrown) {
  try {
    return thrown?.constructor === Object ? JSON.stringify(thrown) : String(thrown);
  } catch {
    return "a value that has no text";
  }
}

/**
 * The deepest causes. If `fetch` has tried several addresses, an `AggregateError` holds them.
 * @param {any} thrown
 */
function causesOf(thrown) {
  const chain = new Set([thrown]);
  for (const error of chain) {
    const cause = error?.cause ?? error?.errors?.[0];
    if (cause != null && chain.size < CHAIN_MAX) chain.add(cause);
  }
  return [...chain].slice(1).slice(-CAUSES_MAX);
}

/**
 * The error, the innermost frames of its stack outside Node and this library, and its causes.
 * @param {any} thrown
 */
function describe(thrown) {
  try {
    const text = textOf(thrown).slice(0, ERROR_CHARS_MAX);
    const causes = causesOf(thrown).map(
      (each) => `\nCaused by: ${textOf(each).slice(0, CAUSE_CHARS_MAX)}`,
    );
    const frames = (String(thrown?.stack).match(/^ +at .*/gm) ?? [])
      .filter((frame) => !/[ (]node:|<anonymous>\)|queencell.src/.test(frame))
      .slice(0, FRAMES_MAX)
      // The folder of a deployment is left out.
      .map((frame) => `\n  ${frame.trim().replace(/[^ (]*\/(?=[^/]+\/)/, "")}`);
    return [text, ...frames, ...causes].join("").replaceAll("\0", "").toWellFormed();
  } catch {
    return "the handler threw a value that has no text";
  }
}

export { describe, logFailure };
