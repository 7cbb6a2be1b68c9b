// Runs a worker's lanes, each on one handler.
//
// A lane is a *run*, which is a pop's jobs of a partition that keeps order, or any other job alone.
// A lane that finds no idle handler waits in the buffer if the cell allows prefetching, and is given
// back otherwise.
// A lane whose partition still has a handler running here is parked for a few seconds, and then
// given back.
/** @import { AckSender } from "./ack-sender.js" */
/** @import { Ack } from "./acks.js" */
/** @import { Handler } from "./api.js" */
/** @import { Delivery, Lease } from "./lease.js" */
/** @import { Load, Rules } from "./rules.js" */
/** @import { Transport } from "./transport.js" */
/** @import { Settings } from "./work-options.js" */
import { givenBack } from "./acks.js";
import { Handlers } from "./handlers.js";
import { JobBuffer } from "./job-buffer.js";
import { nextTurn } from "./transport.js";

// A lane that was given back at once would return with the next pop.
const PARK_MS = 5000;
// Between synchronous handlers, pops, renewals and signals get a turn this often.
const TURN_INTERVAL_MS = 1;

/**
 * @typedef {object} Lane
 * @property {Delivery[]} deliveries
 * @property {Lease} lease
 * @property {boolean} mayWait the cell allows prefetching it
 * @property {boolean} hasEnded
 */

class Runner {
  /** How many more jobs may start. */
  jobsLeft;
  /** How many lanes run. */
  running = 0;
  handlers;
  #transport;
  #settings;
  #acks;
  #rules;
  #onChange;
  #onLastJob;
  #isStopped = false;
  /** The jobs of running lanes that have not started. */
  #queuedInLanes = 0;
  #buffer;
  /** @type {Map<Lane, ReturnType<typeof setTimeout>>} */
  #parked = new Map();
  #turnDueAt = 0;
  /** @type {Promise<void> | undefined} */
  #turn;

  /**
   * @param {Transport} transport
   * @param {Handler<any>} handler
   * @param {Settings} settings
   * @param {object} worker
   * @param {AckSender} worker.acks
   * @param {Rules} worker.rules
   * @param {() => void} worker.onChange called when the runner holds less than before
   * @param {() => void} worker.onLastJob
   */
  constructor(transport, handler, settings, { acks, rules, onChange, onLastJob }) {
    this.#transport = transport;
    this.#settings = settings;
    this.#acks = acks;
    this.#rules = rules;
    this.#buffer = new JobBuffer(rules, (lanes) => {
      this.giveBack(lanes);
      acks.hurry();
    });
    this.#onChange = onChange;
    this.#onLastJob = onLastJob;
    this.jobsLeft = settings.maxJobs;
    this.handlers = new Handlers(transport, handler, settings, () => this.#resume());
  }

  get idle() {
    return Math.max(0, this.#places - this.running);
  }

  /**
   * @param {number} oldJobs the running ones that have lasted for the wait limit
   * @returns {Load}
   */
  load(oldJobs) {
    const { idle, jobsLeft } = this;
    const buffered = this.#buffer.jobs;
    const held = buffered + this.#queuedInLanes;
    return { idle, active: idle + this.running - oldJobs, buffered, held, jobsLeft };
  }

  get isEmpty() {
    return this.running + this.#buffer.jobs + this.#parked.size === 0;
  }

  get #places() {
    return this.#settings.concurrency - this.handlers.lostPlaces;
  }

  /**
   * Parks the lanes whose partition is held up, and returns the others.
   * @param {Lane[]} lanes
   */
  parkHeldUp(lanes) {
    const heldUp = this.handlers.heldUpPartitions();
    if (heldUp.size === 0) return lanes;
    const { parked = [], free = [] } = Object.groupBy(lanes, (lane) =>
      heldUp.has(partitionOf(lane)) && !this.#isStopped ? "parked" : "free",
    );
    for (const lane of parked) {
      this.#transport.warnOnce(
        `a partition of queue ${this.#settings.queue} waits for a handler that has lost its job`,
      );
      this.#parked.set(
        lane,
        setTimeout(() => this.#unpark(lane), PARK_MS),
      );
    }
    return free;
  }

  /**
   * @param {Lane[]} lanes
   * @param {boolean} mayWait whether those that find no idle handler may wait for one
   */
  start(lanes, mayWait) {
    const { idle } = this;
    if (mayWait && !this.#isStopped) this.#buffer.add(lanes.slice(idle));
    else this.giveBack(lanes.slice(idle));
    this.#turnDueAt = performance.now() + TURN_INTERVAL_MS;
    for (const lane of lanes.slice(0, idle)) void this.#serve(lane);
  }

  /** @param {Lane[]} lanes that have not started */
  giveBack(lanes) {
    if (lanes.length > 0) this.#rules.returned();
    for (const lane of lanes) this.#end(lane, lane.deliveries.map(givenBack));
    this.#onChange();
  }

  emptyBuffer() {
    this.giveBack(this.#buffer.takeAll());
  }

  /** Gives back all jobs that have not started; those of a running lane when its job has ended. */
  stop() {
    this.#isStopped = true;
    this.emptyBuffer();
    for (const lane of this.#parked.keys()) this.#unpark(lane);
  }

  /** @param {Lane} lane */
  #unpark(lane) {
    clearTimeout(this.#parked.get(lane));
    this.#parked.delete(lane);
    this.giveBack([lane]);
  }

  /** A handler that had lost its job has freed its partition, and perhaps its place. */
  #resume() {
    const heldUp = this.handlers.heldUpPartitions();
    for (const lane of this.#parked.keys()) if (!heldUp.has(partitionOf(lane))) this.#unpark(lane);
    const lane = this.idle > 0 && this.#buffer.take();
    if (lane) void this.#serve(lane);
    this.#onChange();
  }

  /**
   * Runs this lane, and then those of the buffer.
   * @param {Lane | undefined} lane
   */
  async #serve(lane) {
    this.running++;
    while (lane) {
      await this.#run(lane);
      lane = this.running <= this.#places ? this.#buffer.take() : undefined;
    }
    this.running--;
    this.#onChange();
  }

  /**
   * Runs jobs in order until one is not completed, or the run has lasted too long, and gives back the rest.
   *
   * A `span` queue gets a lane's acknowledgements in one request, because only then does the cell
   * count each job's retries separately. In such a queue an acknowledgement covers the earlier
   * jobs, and a failure the later ones.
   * @param {Lane} lane
   */
  async #run(lane) {
    const { deliveries, lease } = lane;
    const isSpan = deliveries[0].mode === "span";
    /** @type {Ack[]} */
    let acks = [];
    let next = 0;
    this.#queuedInLanes += deliveries.length;
    while (next < deliveries.length) {
      if (performance.now() >= this.#turnDueAt) await this.#nextTurn();
      const delivery = deliveries[next];
      delivery.startedAt = performance.now();
      const runMs = delivery.startedAt - deliveries[0].startedAt;
      const isOver = lane.mayWait && !this.#rules.runGoesOn(next, runMs);
      next++;
      this.#queuedInLanes--;
      let ack;
      if (isOver || this.#isStopped || delivery.isLost || !lease.isValid()) {
        this.#rules.returned();
        ack = givenBack(delivery);
      } else {
        if (--this.jobsLeft === 0) this.#onLastJob();
        this.#onChange();
        ack = await this.handlers.run(delivery);
        this.#rules.jobEnded(performance.now() - delivery.startedAt);
      }
      if (delivery.committed) {
        acks = [];
        // The handler may still run, so the next job must not start.
        if (delivery.isLost) deliveries[next]?.lose();
        continue;
      }
      acks.push(ack);
      if (ack.status !== "completed") break;
      if (isSpan || next === deliveries.length) continue;
      delivery.acknowledged = true;
      this.#acks.add(acks.splice(0), lane);
    }
    this.#queuedInLanes -= deliveries.length - next;
    if (next < deliveries.length) this.#rules.returned();
    this.#end(lane, isSpan ? acks : acks.concat(deliveries.slice(next).map(givenBack)));
  }

  /** All handlers share a turn, or each would use up an interval of its own before the next I/O. */
  #nextTurn() {
    return (this.#turn ??= nextTurn().then(() => {
      this.#turn = undefined;
      this.#turnDueAt = performance.now() + TURN_INTERVAL_MS;
    }));
  }

  /**
   * @param {Lane} lane
   * @param {Ack[]} acks
   */
  #end(lane, acks) {
    lane.hasEnded = true;
    for (const each of lane.deliveries) each.acknowledged = true;
    lane.lease.release(lane.deliveries.length);
    this.#acks.add(acks, lane.deliveries[0].mode === "shared" ? undefined : lane);
  }
}

/** @param {Lane} lane */
const partitionOf = ({ deliveries }) => deliveries[0].ids.partitionId;

export { Runner };
