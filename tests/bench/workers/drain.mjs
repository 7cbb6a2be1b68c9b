// One measurement of workers.py: `drain.mjs SYSTEM QUEUE CONCURRENCY JOBS SECONDS` prints the jobs a second.
import { Queue, Worker } from "bullmq";
import { Queen } from "queencell";

const [system, queue] = process.argv.slice(2);
const [concurrency, jobs, secondsMax] = process.argv.slice(4).map(Number);
const WARM_UP_JOBS = 100;
const data = { text: "x".repeat(100) };
const starts = [];

async function handle() {
  starts.push(performance.now() / 1000);
  const seconds = starts.at(-1) - starts[WARM_UP_JOBS];
  if (seconds >= secondsMax || starts.length === jobs) {
    console.log((starts.length - 1 - WARM_UP_JOBS) / seconds);
    process.exit(0);
  }
}

if (system === "queencell") {
  const queen = new Queen();
  await queen.declare(queue, { delivery: "shared" });
  await queen.sendMany(Array.from({ length: jobs }, () => ({ queue, data })));
  await queen.work(queue, handle, { concurrency });
} else {
  const { REDIS_PORT, REDIS_PASSWORD } = process.env;
  const connection = { host: "127.0.0.1", port: Number(REDIS_PORT), password: REDIS_PASSWORD };
  const job = { name: "job", data, opts: { removeOnComplete: true } };
  await new Queue(queue, { connection }).addBulk(Array.from({ length: jobs }, () => job));
  await new Worker(queue, handle, { connection, concurrency, autorun: false }).run();
}
