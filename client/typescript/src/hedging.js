// Hedged requests. A client can't tell a slow cell from a dead connection, so it allows for both.
import { QueenError } from "./errors.js";

const PAUSE_MS = 1000;

/**
 * Repeats an idempotent attempt after each silence, and keeps the earlier ones open. The first
 * outcome counts. A repeat's temporary error is no outcome: the original may still succeed.
 * @template T
 * @param {(isRepeat: boolean, signal: AbortSignal, repeatAfter: (ms: number) => void) => Promise<T>} attempt
 * @param {() => number} silenceMs
 * @param {AbortSignal} [signal]
 * @returns {Promise<T>}
 */
function hedged(attempt, silenceMs, signal) {
  const ended = new AbortController();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  function end() {
    clearTimeout(timer);
    signal?.removeEventListener("abort", end);
    ended.abort("ended"); // The default reason costs a stack trace.
  }
  signal?.addEventListener("abort", end);
  return new Promise((resolve, reject) => {
    /** @param {number} ms */
    function repeatAfter(ms) {
      clearTimeout(timer);
      if (ms < Infinity && !ended.signal.aborted) timer = setTimeout(start, ms, true);
    }
    /** @param {boolean} isRepeat */
    function start(isRepeat) {
      repeatAfter(silenceMs());
      attempt(isRepeat, ended.signal, repeatAfter).then(resolve, (error) => {
        const mayPass = isRepeat && error instanceof QueenError && error.temporary;
        if (mayPass) repeatAfter(error.retryAfter * 1000 + PAUSE_MS);
        else reject(error);
      });
    }
    start(false);
  }).finally(end);
}

export { hedged };
