// The prefetched lanes that wait for a handler, oldest first.
/** @import { Lane } from "./runner.js" */
/** @import { Rules } from "./rules.js" */

class JobBuffer {
  jobs = 0;
  /** @type {{ lane: Lane, since: number }[]} */
  #waiting = [];
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #rules;
  #onOverdue;

  /**
   * @param {Rules} rules
   * @param {(lanes: Lane[]) => void} onOverdue gets all lanes once one has waited too long
   */
  constructor(rules, onOverdue) {
    this.#rules = rules;
    this.#onOverdue = onOverdue;
  }

  /** @param {Lane[]} lanes */
  add(lanes) {
    const since = performance.now();
    for (const lane of lanes) {
      this.#waiting.push({ lane, since });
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

  get #leftMs() {
    return this.#waiting[0].since + this.#rules.waitLimitMs - performance.now();
  }

  #dropIfOverdue() {
    if (this.jobs > 0 && this.#leftMs <= 0) this.#onOverdue(this.takeAll());
  }

  #watch = () => {
    this.#timer = undefined;
    this.#dropIfOverdue();
    if (this.jobs === 0) return;
    this.#timer = setTimeout(this.#watch, this.#leftMs);
  };
}

export { JobBuffer };
