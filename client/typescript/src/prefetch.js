// How many jobs a worker may hold before it can start them.
//
// The measure is time, since a fixed count would leave short jobs waiting behind long ones.

const WORK_AHEAD_MS = 20;
const JOBS_MAX = 500;
const POP_JOBS_MAX = 250;
const BYTES_MAX = 4 << 20;
// One very long job must not rule the mean for long.
const SAMPLE_MS_MAX = 1000;
// Beyond either of these, the jobs so far count half.
const HISTORY_MS_PER_HANDLER = 2000;
const HISTORY_JOBS = 2000;

class Prefetch {
  #handlers;
  #jobsMax;
  /** Grows only while pops are full, so that no worker takes a short backlog for itself. */
  #window = 0;
  #wasFull = false;
  #busyMs = 0;
  #ended = 0;
  #jobBytes = 0;

  /**
   * @param {number} handlers
   * @param {number} [batch] if the program has set one
   */
  constructor(handlers, batch = Infinity) {
    this.#handlers = handlers;
    this.#jobsMax = Math.min(JOBS_MAX, batch - 1);
  }

  get limit() {
    if (this.#ended === 0) return 0;
    const byTime = (this.#handlers * WORK_AHEAD_MS * this.#ended) / this.#busyMs;
    return Math.floor(Math.min(this.#window, byTime, this.#jobsMax, BYTES_MAX / this.#jobBytes));
  }

  /**
   * Whether the next pop should leave before a handler is idle. After a pop that has drained the
   * queue, it would probably find nothing.
   * @param {number} held jobs that have not started
   */
  isLow(held) {
    return this.#wasFull && held <= this.limit / 2;
  }

  /**
   * How many jobs the next pop should ask for.
   * @param {number} idle handlers
   * @param {number} held jobs that have not started
   */
  wanted(idle, held) {
    return Math.max(1, idle, Math.min(POP_JOBS_MAX, idle + this.limit - held));
  }

  /** @param {number} ms */
  jobEnded(ms) {
    this.#busyMs += Math.min(ms, SAMPLE_MS_MAX);
    this.#ended++;
    if (this.#busyMs > HISTORY_MS_PER_HANDLER * this.#handlers || this.#ended > HISTORY_JOBS) {
      this.#busyMs /= 2;
      this.#ended /= 2;
    }
  }

  /**
   * @param {number} asked
   * @param {number} got
   * @param {number} bytes of the response
   * @param {boolean} allowed whether the response allows prefetching
   */
  popped(asked, got, bytes, allowed) {
    if (!allowed) return this.reset();
    this.#jobBytes = bytes / got;
    this.#wasFull = got >= asked;
    this.#window = this.#wasFull
      ? Math.min(JOBS_MAX, Math.max(1, 2 * this.#window))
      : Math.min(this.#window, got);
  }

  reset() {
    this.#window = 0;
  }
}

export { Prefetch };
