// A process runs one suspect at a time: a job that may have crashed a worker.
//
// The jobs that ran beside it in a crash become suspects too, in whichever queue. Only when they run
// one by one does the next crash hit the culprit alone.

class SuspectSlot {
  isFree = true;
  /** @type {Set<() => void>} Each is called when the slot becomes free. */
  watchers = new Set();

  /** @param {() => Promise<void>} action needs a free slot, and holds it until it settles */
  async holdDuring(action) {
    this.isFree = false;
    try {
      await action();
    } finally {
      this.isFree = true;
      for (const watcher of this.watchers) watcher();
    }
  }
}

const suspectSlot = new SuspectSlot();

export { suspectSlot };
