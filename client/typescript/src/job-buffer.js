// The prefetched lanes that wait for a handler, oldest first.
/** @import { Lane } from "./runner.js" */

// After this, another worker would probably start them sooner.
const WAIT_MS_MAX = 100;

class JobBuffer {
  jobs = 0;
  /** @type {{ lane: Lane, overdueAt: number }[]} */
  #waiting = [];
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #onOverdue;

  /** @param {(lanes: Lane[]) => void} onOverdue gets all lanes once one has waited too long */
  constructor(onOverdue) {
    this.#onOverdue = onOverdue;
  }

  /** @param {Lane[]} lanes */
  add(lanes) {
    const overdueAt = performance.now() + WAIT_MS_MAX;
    for (const lane of lanes) {
      this.#waiting.push({ lane, overdueAt });
      this.jobs += lane.deliveries.length;
    }
    if (!this.#timer) this.#watch();
  }

  take() {
    // No timer fires while a handler blocks the event loop.
    this.#dropIfOverdue();
    const lane = this.#waiting.shift()?.lane;
    this.jobs -= lane?.deliveries.length ?? 0;
    return lane;
  }

  takeAll() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.jobs = 0;
    return this.#waiting.splice(0).map(({ lane }) => lane);
  }

  #dropIfOverdue() {
    if (this.jobs > 0 && performance.now() >= this.#waiting[0].overdueAt) {
      this.#onOverdue(this.takeAll());
    }
  }

  #watch = () => {
    this.#timer = undefined;
    this.#dropIfOverdue();
    if (this.jobs === 0) return;
    this.#timer = setTimeout(this.#watch, this.#waiting[0].overdueAt - performance.now());
  };
}

export { JobBuffer };
