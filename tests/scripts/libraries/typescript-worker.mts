// The TypeScript worker's prefetching, suspects and dead letters. Each test has a tenant of its own.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { type Job, PermanentFailure, Queen } from "queencell";

const part = (name: string) => import(new URL(name, import.meta.resolve("queencell")).href);
const { Rules } = await part("rules.js");
const { JobBuffer } = await part("job-buffer.js");
const { AckSender } = await part("ack-sender.js");

const numbers = (count: number) => Array.from({ length: count }, (_, n) => n);

function newTenant() {
  const key = String(execFileSync(`${process.env.PYTHON_TOOLS}/python`, ["cell.py"]));
  const [warnings, errors]: string[][] = [[], []];
  const logger = {
    warn: (text: string) => warnings.push(text),
    error: (text: string) => errors.push(text),
  };
  const queen = new Queen({ key, logger });
  const fill = (count: number) =>
    queen.sendMany(numbers(count).map((data) => ({ queue: "jobs", data })));
  async function leased(queue = "jobs"): Promise<number> {
    const groups = await queen.request("GET", "consumer-groups");
    return groups.find((group: any) => group.queueName === queue).leasedMessages;
  }
  return { queen, key, logger, warnings, errors, fill, leased };
}

async function eventually(condition: () => unknown) {
  while (!(await condition())) await setTimeout(250);
}

test("a pop takes as many acknowledgements as fit its body, and leaves the rest for the next", () => {
  const acks = new AckSender(null, "workers", 60, new Rules(1, null, 60_000));
  for (const offset of numbers(300)) acks.add([{ offset, transactionId: "€".repeat(100) }]);
  const pops = [];
  for (let pop; (pop = acks.takeForPop({ idle: 0 }));) pops.push(pop.body.constructor.of(pop.body));
  assert.ok(pops.every((body) => Buffer.byteLength(body) <= 64 << 10));
  assert.deepEqual(
    pops.flatMap((body) => JSON.parse(body).acknowledgments.map((ack: any) => ack.offset)),
    numbers(300),
  );
});

test("the buffer is given back when its oldest lane is overdue, also if no timer could fire", async () => {
  const lanes = [{ deliveries: [1, 2] }, { deliveries: [3] }];
  const rules = new Rules(1, null, 60_000);
  const byTimer = await new Promise((resolve) => new JobBuffer(rules, resolve).add(lanes));
  const byClock: unknown[] = [];
  const buffer = new JobBuffer(rules, (overdue: unknown[]) => byClock.push(...overdue));
  buffer.add(lanes);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 110);
  assert.deepEqual([buffer.take(), buffer.jobs, byClock, byTimer], [undefined, 0, lanes, lanes]);
});

test("a worker prefetches, but nothing beyond maxJobs", async (t) => {
  const { queen, fill } = newTenant();
  await fill(60);
  const popped = t.mock.method(Rules.prototype, "popped");
  await queen.work("jobs", () => {}, { maxJobs: 45 });
  assert.ok(popped.mock.calls.some((call: any) => call.arguments[1].jobs > 1));
  const { messages } = await queen.request("GET", "pop/queue/jobs?batch=60");
  assert.deepEqual(
    messages.map((message: any) => message.data),
    numbers(60).slice(45),
  );
});

test("a job's copy keeps its signal", async () => {
  const { queen, fill } = newTenant();
  await fill(1);
  const copies: Job[] = [];
  const hang = (job: Job) => new Promise(() => copies.push({ ...job }));
  await queen.work("jobs", hang, { maxJobs: 1, timeoutSeconds: 0.01 });
  assert.equal(copies[0].signal.reason.name, "TimeoutError");
});

test("the clients of a process run one suspect at a time, beside the jobs of other queues", async () => {
  const { queen, key, logger, warnings, fill, leased } = newTenant();
  const queues = ["a", "b"];
  await queen.sendMany(queues.map((queue) => ({ queue, data: queue })));
  for (const queue of [...queues, ...queues]) {
    await queen.request("GET", `pop/queue/${queue}?defaultDelivery=jobs&leaseSeconds=1&wait=true`);
  }
  const events: string[] = [];
  const release = Promise.withResolvers<void>();
  async function handle({ data }: Job<string>) {
    events.push(`start ${data}`);
    await release.promise;
    events.push(`end ${data}`);
  }
  const first = queen.work("a", handle, { maxJobs: 1 });
  await eventually(() => events.length > 0);
  await eventually(async () => (await leased("b")) === 0);
  const second = new Queen({ key, logger }).work("b", handle, { maxJobs: 1 });
  await fill(1);
  await queen.work("jobs", () => events.push("healthy"), { maxJobs: 1 });
  await eventually(async () => (await leased("b")) === 0);
  release.resolve();
  await Promise.all([first, second]);
  assert.deepEqual(events, ["start a", "healthy", "end a", "start b", "end b"]);
  assert.equal(warnings.filter((text) => text.includes("runs alone")).length, 2);
});

test("only a failure that makes a dead letter is logged as an error", async () => {
  const { queen, warnings, errors } = newTenant();
  await queen.declare("jobs", { retryLimit: 1, retryDelay: 0 });
  const ids = ["fails", "hangs", "invalid"];
  await queen.sendMany(ids.map((id) => ({ queue: "jobs", data: id, transactionId: id })));
  function handle({ data }: Job<string>) {
    if (data === "hangs") return new Promise(() => {});
    throw data === "invalid" ? new PermanentFailure("no address") : new Error("declined");
  }
  await queen.work("jobs", handle, { concurrency: 3, timeoutSeconds: 0.01, maxJobs: 5 });
  assert.deepEqual(
    errors.toSorted(),
    ids.map((id) => `queencell: job ${id} of queue jobs failed and becomes a dead letter`),
  );
  assert.equal(warnings.filter((text) => text.includes(" of queue jobs ")).length, 2);
});

test("a complete that no retry can cure fails its job once, unless the handler deals with it", async () => {
  const { queen, fill, errors } = newTenant();
  await fill(3);
  const parts = numbers(101).map((data) => ({ queue: "parts", data }));
  async function handle(job: Job<number>) {
    if (job.data === 0) return queen.complete(job, parts);
    if (job.data === 1) return queen.complete(job, [{ queue: "", data: 1 }]);
    await queen.complete(job, parts).catch(() => Promise.reject(new Error("for a retry")));
  }
  await queen.work("jobs", handle, { maxJobs: 3 });
  const { messages } = await queen.request("GET", "dlq?queue=jobs");
  const letters = Object.fromEntries(messages.map((each: any) => [each.data, each.errorMessage]));
  assert.deepEqual([Object.keys(letters), errors.length], [["0", "1"], 2]);
  assert.match(letters[0], /101 messages.* in pages/);
  assert.match(letters[1], /Correct the call/);
});

test("the log names the limit on long polls", async () => {
  const { queen, warnings } = newTenant();
  const stops = numbers(51).map(() => new AbortController());
  const workers = stops.map(({ signal }) => queen.work("jobs", () => {}, { signal }));
  await eventually(() => warnings.some((text) => text.includes("too many waiting pops")));
  for (const stop of stops) stop.abort();
  await Promise.all(workers);
});
