// The state of a queue's target in a sentence, and what to do about its last error.
import { duration, relative, serverNow, some, upcoming } from "../kit.js";

/**
 * @typedef {object} Target
 * @property {string} queue
 * @property {string} url without its query
 * @property {boolean} hasQuery
 * @property {string} host
 * @property {number} secretCount
 * @property {string[]} headerNames
 * @property {number} timeoutSeconds
 * @property {number} concurrency
 * @property {"healthy" | "failing" | "stopped"} state
 * @property {string} since
 * @property {string | null} stoppedBecause
 * @property {{ at: string, kind: string, message: string } | null} lastError
 * @property {string | null} nextAttemptAt
 */

/** @typedef {{ tone?: string, word: string, why: string, advice?: string, error?: string }} Standing */

/** @type {Record<string, string>} */
const ADVICE = {
  unsent:
    "The call did not reach the endpoint. Check the URL and the TLS certificate, and make sure that the server is running.",
  no_consent:
    "The endpoint did not pass the verification challenge. Check that it has the target's secret, and that it echoes the header queen-challenge, as the libraries' receivers do.",
  busy: "The endpoint is throttling the calls. Lower the target's concurrency, or raise the endpoint's rate limit.",
  gone: "The endpoint responded with 410 Gone. Correct the URL, or fix the endpoint.",
  gateway:
    "The gateway in front of your application could not reach it. Check that the application is running, and check your hosting provider's time limit.",
  timeout:
    "The endpoint did not respond in time. Make the handler faster, or raise the target's time limit.",
  failed:
    "The endpoint rejected a message, or failed to process it. A 401 usually means that the secrets differ. A 404 or a redirect usually means that the URL is wrong. For a 500, read your application's log.",
  unreadable:
    "The cell can't decrypt this target's settings. Set its URL and its secret again, or ask the operator for the previous encryption key.",
  off: "Ask the operator to switch targets on. The messages stay in the queue until then.",
};

/** @type {Record<string, string>} */
const STOPPED = {
  gone: "it responded with 410",
  unreachable: "it was unreachable for three days",
  restored: "the cluster was restored from a backup",
};

/**
 * Whether the cell calls no targets at all.
 * @param {Target} target
 */
export const isOff = ({ lastError }) => lastError?.kind === "off";

/** The kinds of error that use up a retry. */
export const FAILURES = ["failed", "gateway", "timeout"];

/** For so long the target's last error also stands for later errors of its kind. */
export const SAME_ERROR_MS = 1_000;

/** A call's error and its acknowledgement have one time, which the API rounds. */
const SAME_CALL_MS = 5;

/**
 * The cell records no success of a target, but its group acknowledges each call.
 * @param {Target} target
 * @param {{ lastAckAt: string | null }} group
 */
export const endedInError = ({ lastError }, { lastAckAt }, withinMs = SAME_CALL_MS) =>
  Math.abs(Date.parse(lastAckAt ?? "") - Date.parse(lastError?.at ?? "")) < withinMs;

/** @param {Target} target */
export const adviceOn = ({ lastError }) => (lastError ? ADVICE[lastError.kind] : "");

/** @param {Target} target */
const nextAttempt = ({ nextAttemptAt }) =>
  nextAttemptAt ? ` The next attempt is due ${upcoming(nextAttemptAt)}.` : "";

/**
 * The state of a target that is stopped, switched off, failing or resting; null while it takes calls.
 * @param {Target} target
 * @returns {Standing | null}
 */
export function troubleOf(target) {
  const { host, state, since, stoppedBecause, lastError, nextAttemptAt } = target;
  const cause = { advice: adviceOn(target), error: lastError?.message };
  if (state === "stopped") {
    const isRestored = stoppedBecause === "restored";
    return {
      tone: "bad",
      word: "Target stopped",
      why: `Calls to ${host} stopped ${relative(since)}, because ${STOPPED[stoppedBecause ?? ""]}. The messages stay in the queue.`,
      error: isRestored ? undefined : cause.error,
      advice: `${isRestored ? "Check that the endpoint should get these messages again." : cause.advice} Then resume the target.`,
    };
  }
  if (isOff(target)) {
    const why = `Targets (webhooks) are switched off, so ${host} gets no messages.`;
    return { tone: "bad", word: "Targets off", why, advice: cause.advice };
  }
  if (state === "failing") {
    const why = `Calls to ${host} began to fail ${relative(since)}.${nextAttempt(target)}`;
    return { tone: "bad", word: "Target failing", why, ...cause };
  }
  const why = `Calls to ${host} are paused briefly.${nextAttempt(target)}`;
  return nextAttemptAt ? { tone: "warn", word: "Target in backoff", why, ...cause } : null;
}

/**
 * The standing of the group that a target reads.
 * @param {Target} target
 * @param {{ reason: string, totalLag: number, maxTimeLag: number }} group
 * @param {Standing} ofWorkers the standing that the group would have if workers read it
 * @returns {Standing}
 */
export function standingOfTarget(target, group, ofWorkers) {
  if (group.reason === "paused") return ofWorkers;
  const trouble = troubleOf(target);
  if (trouble) return trouble;
  if (group.reason === "no_consumer") return uncalled(target, group);
  if (ofWorkers.word === "Failing") return { ...ofWorkers, advice: adviceOn(target) };
  if (ofWorkers.word === "Lagging") {
    const advice = `Make the endpoint faster, or raise the target's concurrency of ${target.concurrency}. The plan also limits concurrent calls.`;
    return { ...ofWorkers, advice };
  }
  return ofWorkers;
}

/**
 * Messages are due, and none was popped lately. A challenge that fails pops nothing either.
 * @param {Target} target
 * @param {{ totalLag: number, maxTimeLag: number }} group
 * @returns {Standing}
 */
function uncalled(target, { totalLag, maxTimeLag }) {
  const { host, lastError } = target;
  const isCause = lastError && serverNow() - Date.parse(lastError.at) <= maxTimeLag * 1000;
  return {
    tone: "warn",
    word: "Awaiting target",
    why: `The backlog for ${host} is ${some(totalLag, "message")}; the oldest has waited ${duration(maxTimeLag)}.`,
    error: isCause ? lastError.message : undefined,
    advice: isCause
      ? adviceOn(target)
      : "If no call follows within a few minutes, ask the operator whether targets are switched on for this cluster.",
  };
}
