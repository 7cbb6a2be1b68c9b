// @ts-nocheck
// Loading and polling. A load is { data, error }; the last data stays while a repetition fails.
import { html, useEffect, useLayoutEffect, useState } from "../preact.js";
import { Strip } from "./layout.js";

export const POLL_MS = 5_000;
export const MINUTE_MS = 60_000;

/** A slow answer lengthens the pause, so that open pages do not keep a large cell busy. */
const REST_FACTOR = 10;
const REST_MS_MAX = 30_000;

/** Repeats every load of the page, as after an action. */
export const refresh = () => dispatchEvent(new Event("refresh"));

/**
 * Runs `load` when `inputs` change and at `refresh`; with `everyMs` also that long after each
 * answer, while the tab is visible. After a slow answer it rests for up to `restMsMax`.
 */
export function useLoad(load, inputs = [], everyMs = 0, restMsMax = REST_MS_MAX) {
  const key = JSON.stringify(inputs);
  const [state, setState] = useState({});
  useEffect(() => {
    let timer;
    let newest = 0;
    async function run() {
      clearTimeout(timer);
      const began = performance.now();
      const turn = ++newest;
      const outcome = { key, error: null };
      try {
        outcome.data = await load();
      } catch (error) {
        outcome.error = error;
      }
      if (turn !== newest) return;
      setState((last) => (last.key === key ? { ...last, ...outcome } : outcome));
      const restMs = Math.min(restMsMax, REST_FACTOR * (performance.now() - began));
      if (everyMs) timer = setTimeout(poll, Math.max(everyMs, restMs));
    }
    const poll = () => everyMs && !document.hidden && run();
    addEventListener("refresh", run);
    document.addEventListener("visibilitychange", poll);
    run();
    return () => {
      newest++;
      clearTimeout(timer);
      removeEventListener("refresh", run);
      document.removeEventListener("visibilitychange", poll);
    };
  }, [key, everyMs]);
  return state.key === key ? state : {};
}

export const usePoll = (load, inputs) => useLoad(load, inputs, POLL_MS);

/** The time in milliseconds, anew every second, for an age that must grow while no answer comes. */
export function useNow() {
  const [, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTick((tick) => tick + 1), 1_000);
    return () => clearInterval(timer);
  }, []);
  return Date.now();
}

function hideRepeatedFailures() {
  const seen = new Set();
  for (const strip of document.querySelectorAll("main [data-failure]")) {
    strip.hidden = seen.has(strip.dataset.failure);
    seen.add(strip.dataset.failure);
  }
}

/** Of the loads of a screen that fail for one reason, only the first says so. */
function Failure({ title, message }) {
  useLayoutEffect(() => {
    hideRepeatedFailures();
    return () => queueMicrotask(hideRepeatedFailures);
  }, [message]);
  return html`<${Strip} tone="bad" title=${title} data-failure=${message}>${message}<//>`;
}

/** Shows a load: its child is a function of the data. */
export function Loaded({ from: { data, error }, children }) {
  const has = data !== undefined;
  const title = has ? "Refresh failed: this data is out of date" : "Loading failed";
  return [
    error && html`<${Failure} title=${title} message=${error.message} />`,
    has ? [children(data)] : !error && html`<p class="loading" aria-busy="true">Loading…</p>`,
  ];
}

export const Refresh = () => html`<button type="button" onClick=${refresh}>Refresh</button>`;
