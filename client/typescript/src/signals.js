// SIGTERM and SIGINT stop all workers. The listeners are then removed, so that a second signal ends
// the process at once.

const SIGNALS = ["SIGTERM", "SIGINT"];
// A launcher such as `npm start` forwards a signal that its child has also received.
const COPY_MS = 1000;

/** @type {Set<() => void>} */
const stops = new Set();

/**
 * @param {"on" | "off"} change
 * @param {() => void} listener
 */
function listen(change, listener) {
  for (const name of SIGNALS) globalThis.process?.[change](name, listener);
}

function stopAll() {
  const ignoreCopy = () => {};
  listen("on", ignoreCopy);
  setTimeout(() => listen("off", ignoreCopy), COPY_MS).unref?.();
  for (const stop of stops) {
    unsubscribe(stop);
    stop();
  }
}

/** @param {() => void} stop */
function subscribe(stop) {
  if (stops.size === 0) listen("on", stopAll);
  stops.add(stop);
}

/** @param {() => void} stop */
function unsubscribe(stop) {
  stops.delete(stop);
  if (stops.size === 0) listen("off", stopAll);
}

export { subscribe, unsubscribe };
