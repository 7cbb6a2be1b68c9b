// The producer or the worker of one library for Node. ../README.md has the commands.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

/** @typedef {{ id: number, sentMicros: number, sleepMs: number, text: string }} Job */
/** @typedef {(job: Job) => unknown} Handler */
/**
 * @typedef {object} Library
 * @property {(queue: string, jobs: Job[], partitions: number) => Promise<unknown>} fill
 * @property {(queue: string, job: Job) => Promise<unknown>} send
 * @property {(queue: string, options: { concurrency?: number }, handler: Handler) => Promise<() => unknown>} work
 *   starts a worker, and resolves to the function that stops it
 */

const TEXT = "a job of about a hundred bytes, with an order";
const FILL_BATCH = 1000;
const { PEER_PORT, PEER_PASSWORD } = process.env;

/** A folder has only some of the libraries, so an adapter imports its own. @param {string} name */
const load = (name) => import(name);
/** @param {string} line */
const reply = (line) => process.stdout.write(`${line}\n`);
const nowMicros = () => Number(process.hrtime.bigint() / 1000n);
/** @type {(id: number, sleepMs?: number) => Job} */
const newJob = (id, sleepMs = 0) => ({ id, sentMicros: nowMicros(), sleepMs, text: TEXT });
/** @type {(job: Job, partitions: number) => string | undefined} */
const partitionOf = (job, partitions) => (partitions ? `p${job.id % partitions}` : undefined);
/** @type {(done: Handler) => Handler} */
const afterItsSleep = (done) => (job) =>
  job.sleepMs ? sleep(job.sleepMs).then(() => done(job)) : done(job);

/** @returns {Promise<Library>} */
async function queenCell() {
  const { Queen } = await load("queencell");
  const queen = new Queen();
  return {
    fill: (queue, jobs, partitions) =>
      queen.sendMany(
        jobs.map((data) => ({ queue, data, partition: partitionOf(data, partitions) })),
      ),
    send: (queue, job) => queen.send(queue, job),
    async work(queue, options, handler) {
      const stop = new AbortController();
      const handle = (/** @type {{ data: Job }} */ job) => handler(job.data);
      const ended = queen.work(queue, handle, {
        ...options,
        group: "workers",
        signal: stop.signal,
      });
      return () => {
        stop.abort();
        return ended;
      };
    },
  };
}

/** @returns {Promise<Library>} */
async function bullMq() {
  const { Queue, Worker } = await load("bullmq");
  const connection = { host: "127.0.0.1", port: Number(PEER_PORT), password: PEER_PASSWORD };
  const queues = new Map();
  /** @param {string} name */
  const named = (name) => queues.getOrInsertComputed(name, () => new Queue(name, { connection }));
  return {
    fill: (queue, jobs) => named(queue).addBulk(jobs.map((data) => ({ name: "job", data }))),
    send: (queue, job) => named(queue).add("job", job),
    async work(queue, options, handler) {
      const handle = async (/** @type {{ data: Job }} */ job) => handler(job.data);
      const worker = new Worker(queue, handle, { ...options, connection });
      return () => worker.close();
    },
  };
}

/**
 * Its log of each job is off. A partition is one of its named queues, whose jobs run one at a time.
 *
 * @param {object} worker its options for workers
 * @returns {Promise<Library>}
 */
async function graphileWorker(worker) {
  const { Logger, makeWorkerUtils, run } = await load("graphile-worker");
  const connectionString = `postgres://peers:${PEER_PASSWORD}@127.0.0.1:${PEER_PORT}/postgres`;
  /** @type {(level: string, text: string) => unknown} */
  const logErrors = (level, text) => level === "error" && console.error(text);
  const settings = { connectionString, logger: new Logger(() => logErrors) };
  const utils = await makeWorkerUtils(settings);
  await utils.migrate();
  return {
    fill: (identifier, jobs, partitions) =>
      utils.addJobs(
        jobs.map((payload) => ({
          identifier,
          payload,
          queueName: partitionOf(payload, partitions),
        })),
      ),
    send: (queue, job) => utils.addJob(queue, job),
    async work(queue, options, handler) {
      const vacuum =
        "VACUUM ANALYZE graphile_worker._private_jobs, graphile_worker._private_job_queues";
      await utils.withPgClient((/** @type {any} */ client) => client.query(vacuum));
      const taskList = { [queue]: async (/** @type {Job} */ job) => void (await handler(job)) };
      const runner = await run({
        ...options,
        ...settings,
        preset: { worker },
        taskList,
        noHandleSignals: true,
      });
      return () => runner.stop();
    },
  };
}

/** Counts jobs, and reports when a tenth and when all of them are done. */
class Tally {
  complete = Promise.withResolvers();
  done = 0;
  repeats = 0;

  /** @param {number} count */
  constructor(count) {
    this.waitedMicros = new Float64Array(count);
    this.tenth = Math.floor(count / 10);
  }

  /** @param {Job} job */
  add({ id, sentMicros }) {
    if (this.waitedMicros[id] > 0) return void this.repeats++;
    this.waitedMicros[id] = Math.max(1, nowMicros() - sentMicros);
    if (++this.done === this.tenth) reply("tenth");
    if (this.done === this.waitedMicros.length) this.complete.resolve(reply("all"));
  }

  summary() {
    const waits = this.waitedMicros.slice(this.tenth).sort();
    return [
      this.repeats,
      ...[0.5, 0.95].map((part) => waits[Math.floor(part * waits.length)]),
    ].join(" ");
  }
}

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

/** @type {Record<string, (library: Library, queue: string, ...numbers: number[]) => Promise<void>>} */
const commands = {
  async fill(library, queue, count, partitions, sleepMs, hundredthSleepMs) {
    const jobs = Array.from({ length: count }, (_, id) =>
      newJob(id, id % 100 === 50 ? hundredthSleepMs : sleepMs),
    );
    for (let first = 0; first < count; first += FILL_BATCH) {
      await library.fill(queue, jobs.slice(first, first + FILL_BATCH), partitions);
    }
    reply("filled");
  },

  async send(library, queue, count, pauseMs) {
    const tally = new Tally(count);
    for (let id = 0; id < count; id++) {
      if (pauseMs) await sleep(pauseMs);
      const job = newJob(id);
      await library.send(queue, job);
      tally.add(job);
    }
  },

  async work(library, queue, count, concurrency) {
    const tally = new Tally(count);
    const handler = afterItsSleep((job) => tally.add(job));
    reply("started");
    const stop = await library.work(queue, concurrency ? { concurrency } : {}, handler);
    await tally.complete.promise;
    await stop();
    reply(`stopped ${tally.summary()}`);
  },

  async share(library, queue) {
    const handler = afterItsSleep((job) => void reply(`ran ${job.id}`));
    const stop = await library.work(queue, {}, handler);
    await lines.next();
    await stop();
    reply("stopped");
  },
};

/** @type {Record<string, () => Promise<Library>>} */
const adapters = {
  queencell: queenCell,
  bullmq: bullMq,
  "graphile-worker": () => graphileWorker({}),
  // The batching options of its own benchmark.
  "graphile-worker-tuned": () =>
    graphileWorker({ localQueue: { size: 500 }, completeJobBatchDelay: 0, failJobBatchDelay: 0 }),
};

const library = await adapters[process.argv[2]]();
reply("up");
for await (const line of lines) {
  const [command, queue, ...numbers] = line.split(" ");
  await commands[command](library, queue, ...numbers.map(Number));
}
process.exit();
