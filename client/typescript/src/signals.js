// SIGTERM and SIGINT stop all workers. The first signal removes the listeners, so that a second one
// ends the process at once.
"use strict";

const SIGNALS = ["SIGTERM", "SIGINT"];

/** @type {Set<() => void>} */
const stops = new Set();

function stopAll() {
  for (const stop of stops) {
    unsubscribe(stop);
    stop();
  }
}

/** @param {() => void} stop */
function subscribe(stop) {
  if (stops.size === 0) SIGNALS.forEach((name) => globalThis.process?.on(name, stopAll));
  stops.add(stop);
}

/** @param {() => void} stop */
function unsubscribe(stop) {
  stops.delete(stop);
  if (stops.size === 0) SIGNALS.forEach((name) => globalThis.process?.off(name, stopAll));
}

module.exports = { subscribe, unsubscribe };
