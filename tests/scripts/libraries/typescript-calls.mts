// What the TypeScript library does beyond the shared scenarios. All tests share one tenant.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type ServerResponse, createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { context, propagation } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import * as queencell from "queencell";

context.setGlobalContextManager(new AsyncLocalStorageContextManager());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());

const warnings: string[] = [];
const queen = new queencell.Queen({ logger: { warn: (text) => warnings.push(text) } });

async function stored(queue: string) {
  const { entries } = await queen.request("POST", "fetch", { entries: [{ queue, offset: 0 }] });
  return entries[0].records.map((record: { payload: unknown }) => record.payload);
}

/** The error with which the handler's job becomes a dead letter. */
async function errorOfLetter(handler: queencell.Handler<unknown>) {
  const queue = "f";
  await queen.declare(queue, { delivery: "shared", retryLimit: 0 });
  const { transactionId } = await queen.send(queue, 1);
  await queen.work(queue, handler, { maxJobs: 1 });
  return String((await queen.getJob(queue, transactionId)).error);
}

test("the package exports the classes that it declares", () => {
  const types = readFileSync("node_modules/queencell/src/api.d.ts", "utf8");
  assert.deepEqual(
    Object.keys(queencell),
    types.match(/(?<=^export (?:class|function) )\w+/gm)?.sort(),
  );
});

test("a schedule's warning is logged once", async () => {
  for (const data of [1, 2]) await queen.schedule("j", "k", "*/120 * * * *", data);
  assert.equal(warnings.filter((text) => text.includes("every hour")).length, 1);
});

test("a delayed job that would block its queue is refused", async () => {
  await queen.declare("j", { delivery: "span" });
  await assert.rejects(queen.send("j", 1, { delaySeconds: 60 }), queencell.InvalidRequestError);
});

test("a job keeps its fields, and a delayed job waits", async () => {
  const queue = "Grüße an/alle?#%";
  const fields = { partition: "ann", headers: { a: "b" }, transactionId: "t" };
  await queen.declare(queue, { delivery: "shared" });
  await queen.send(queue, "tomorrow", { partition: "ann", delaySeconds: 86_400 });
  assert.equal((await queen.send(queue, ["ü"], fields)).status, "queued");
  assert.equal((await queen.send(queue, ["ü"], fields)).status, "duplicate");
  const jobs: queencell.Job[] = [];
  await queen.work(queue, (job) => jobs.push(job), { group: "a b+c", maxJobs: 1 });
  const delivery = { attempt: 1, lastAttempt: false, signal: jobs[0].signal };
  assert.deepEqual(jobs, [{ ...fields, ...delivery, queue, data: ["ü"] }]);
});

test("declare changes only the named options", async () => {
  const configure = (options: object) =>
    queen.request("POST", "configure", { queue: "a", options });
  const { options } = await configure({ leaseTime: 7, maxSize: 9 });
  await queen.declare("a", { retryLimit: 8 });
  assert.deepEqual((await configure({})).options, { ...options, retryLimit: 8 });
});

test("declare turns encryption on and off", async () => {
  for (const encryptionEnabled of [true, false]) {
    await queen.declare("a", { encryptionEnabled });
    const { options } = await queen.request("POST", "configure", { queue: "a", options: {} });
    assert.equal(options.encryptionEnabled, encryptionEnabled);
  }
});

test("ignored fields are logged once", async () => {
  for (const payload of [1, 2]) {
    // @ts-expect-error
    await queen.declare("b", { retries: 1 });
    await queen.request("POST", "push", { items: [{ queue: "b", payload, delayMs: 5 }] });
  }
  for (const name of ["retries", "delayMs"]) {
    assert.equal(warnings.filter((text) => text.includes(name)).length, 1, name);
  }
});

test("options that would run a job at the wrong time are rejected", async () => {
  await assert.rejects(queen.send("c", 1, { delaySeconds: NaN }), TypeError);
  // @ts-expect-error
  await assert.rejects(queen.send("c", 1, { delay: 5 }), TypeError);
  // @ts-expect-error
  await assert.rejects(queen.schedule("c", "k", "0 3 * * *", 1, { tz: "Asia/Tokyo" }), TypeError);
});

test("a failed send names the unsent messages", async () => {
  const messages = ["a", "x".repeat(300_000), "b"].map((data) => ({ queue: "d", data }));
  const error = await queen.sendMany(messages).catch((thrown) => thrown);
  assert.ok(error instanceof queencell.PayloadTooLargeError);
  assert.deepEqual(await stored("d"), ["a"]);
  await queen.sendMany(error.unsent.slice(1));
  await queen.sendMany(error.unsent.slice(1));
  assert.deepEqual(await stored("d"), ["a", "b"]);
});

test("errors have the type of their code", async () => {
  await assert.rejects(queen.schedule("e", "k", "never", 1), queencell.InvalidRequestError);
  await assert.rejects(queen.declare("e", { retentionSeconds: 1e9 }), queencell.QuotaExceededError);
  await assert.rejects(queen.request("GET", "resources/queues/none"), queencell.NotFoundError);
});

test("a slow response counts although a repeat of its call was refused", async (t) => {
  const responses: ServerResponse[] = [];
  const server = createServer((_, response) => {
    const count = responses.push(response);
    if (count === 2) response.writeHead(429).end("{}");
    if (count === 3) responses[0].end("{}");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await new queencell.Queen({ url, retrySeconds: 12 }).declare("p");
});

test("a raw call returns plain text", async () => {
  assert.match(await queen.request("GET", "metrics"), /# TYPE/);
});

test("any thrown value fails only its job", async () => {
  const values = [undefined, Object.create(null), new queencell.PermanentFailure("\0\ud800")];
  await queen.declare("f", { delivery: "shared", retryLimit: 100, retryDelay: 0 });
  await queen.send("f", 1);
  await queen.work("f", (job) => Promise.reject(values[job.attempt - 1]), { maxJobs: 3 });
  const { messages } = await queen.request("GET", "dlq?queue=f");
  assert.match(
    messages[0].errorMessage,
    /^PermanentFailure: \ufffd\n  at .*typescript-calls.mjs:\d+/,
  );
});

test("a handler knows its last attempt", async () => {
  assert.equal(await errorOfLetter((job) => Promise.reject(job.lastAttempt)), "true");
});

test("a dead letter names the causes of its error, also in a cycle", async () => {
  const refused = new Error("connect ECONNREFUSED");
  const error = new TypeError("fetch failed", { cause: new AggregateError([refused]) });
  refused.cause = error;
  assert.match(
    await errorOfLetter(() => Promise.reject(error)),
    /^TypeError: fetch failed\n.*\nCaused by: AggregateError\nCaused by: Error: connect ECONNREFUSED$/s,
  );
});

test("a generator is refused as a handler, and fails its job as a result", async () => {
  function* plain() {}
  async function* asynchronous() {}
  for (const handler of [plain, asynchronous]) {
    await assert.rejects(queen.work("f", handler, { untilEmpty: true }), /generator/);
    assert.throws(() => queencell.receiver(handler), /generator/);
  }
  assert.match(await errorOfLetter(() => asynchronous()), /is a generator/);
});

test("a worker stops at its signal, after a transaction that its handler did not await", async () => {
  const stop = new AbortController();
  await queen.send("g", 1);
  function handle(job: queencell.Job) {
    void queen.complete(job, [{ queue: "h", data: job.data }]);
    stop.abort();
  }
  await queen.work("g", handle, { signal: stop.signal });
  assert.deepEqual(await stored("h"), [1]);
});

test("a job sees that its worker stops", async () => {
  const stop = new AbortController();
  const seen: unknown[] = [];
  await queen.send("g", 2);
  function handle({ stopping }: queencell.Job) {
    seen.push(stopping?.aborted);
    stop.abort();
    seen.push(stopping?.aborted);
  }
  await queen.work("g", handle, { signal: stop.signal });
  assert.deepEqual(seen, [false, true]);
});

test("an error that the stop has caused postpones its job, and any other fails it", async () => {
  const queue = "stopped";
  await queen.declare(queue, { delivery: "shared", retryLimit: 0 });
  await queen.sendMany(["reason", "cause", "other"].map((data) => ({ queue, data })));
  const stop = new AbortController();
  let started = 0;
  async function endEarly({ data, stopping }: queencell.Job<string>) {
    const stopped = new Promise((resolve) => stopping!.addEventListener("abort", resolve));
    if (++started === 3) stop.abort();
    await stopped;
    if (data === "reason") stopping!.throwIfAborted();
    throw new Error("cut off", { cause: data === "cause" ? stopping!.reason : undefined });
  }
  await queen.work(queue, endEarly, { concurrency: 3, signal: stop.signal });
  const { messages } = await queen.request("GET", `dlq?queue=${queue}`);
  assert.deepEqual(
    messages.map((letter: any) => letter.data),
    ["other"],
  );
  const again: string[] = [];
  await queen.work(queue, (job) => again.push(`${job.data} ${job.attempt}`), { maxJobs: 2 });
  assert.deepEqual(again.sort(), ["cause 1", "reason 1"]);
});

test("a worker's key goes on beside other options, unless they are essential", async () => {
  const logger = { warn: (text: string) => warnings.push(text) };
  const made = execFileSync(`${process.env.PYTHON_TOOLS}/python`, ["cell.py", "produce,consume"]);
  const keys = String(made).split(" ");
  const [admin, worker] = keys.map((key) => new queencell.Queen({ key, logger }));
  await admin.declare("f", { delivery: "shared", retryLimit: 20 });
  await worker.declare("f", { delivery: "shared", retryLimit: 5, partitionConcurrency: 3 });
  assert.match(warnings.at(-1)!, /changing retryLimit, partitionConcurrency needs/);
  await assert.rejects(worker.declare("f", { delivery: "ordered" }), {
    differingOptions: ["delivery"],
  });
});

test("a timer is moved, read and cancelled, and fires once", async () => {
  const key = "trial/ü ?#%";
  const fields = { partition: "p", headers: { a: "b" } };
  for (const client of [new queencell.RecordingQueen(), queen]) {
    const first = await client.setTimer("a", key, 1, { delaySeconds: 86_400 });
    const at = await client.setTimer("a", key, ["ü"], {
      at: new Date(+first + 86_400_000),
      ...fields,
    });
    assert.equal(Math.round((+at - +first) / 86_400_000), 1);
    const timer = { at, data: ["ü"], ...fields, cron: null, lastError: null };
    assert.deepEqual(await client.getTimer("a", key), timer);
    assert.equal(await client.cancelTimer("a", key), true);
    assert.equal(await client.cancelTimer("a", key), false);
    assert.equal(await client.getTimer("a", key), null);
    await assert.rejects(client.setTimer("a", key, 1, {}), TypeError);
  }
  await queen.setTimer("a", key, "due", { delaySeconds: 0 });
  await queen.work("a", () => {}, { maxJobs: 1 });
  assert.deepEqual(await stored("a"), ["due"]);
});

test("a job is looked up until it is dead", async () => {
  const [queue, transactionId] = ["mails/ü ?#%", "a/ü ?#%"];
  const where = { partition: "a b+c", group: "g&h" };
  await queen.declare(queue, { delivery: "shared" });
  const later = await queen.send(queue, 1, { delaySeconds: 3600 });
  const scheduled = await queen.getJob(queue, later.transactionId);
  assert.equal(scheduled.state, "scheduled");
  assert.equal(Number(scheduled.nextAttemptAt) - Number(scheduled.createdAt), 3_600_000);

  await queen.send(queue, 2, { partition: where.partition, transactionId });
  const seen: queencell.JobState[] = [];
  const handle = async () => {
    seen.push(await queen.getJob(queue, transactionId, where));
    throw new queencell.PermanentFailure("no such address");
  };
  await queen.work(queue, handle, { group: where.group, maxJobs: 1 });
  assert.deepEqual(
    seen.map(({ state, attempts, group }) => [state, attempts, group]),
    [["running", 1, "g&h"]],
  );
  const dead = await queen.getJob(queue, transactionId, { ...where, sentAt: new Date() });
  assert.equal(dead.state, "dead");
  assert.match(String(dead.error), /no such address/);
  assert.equal((await queen.getJob(queue, transactionId)).state, "unknown");
});

test("a recording client knows the jobs that it has sent and completed", async () => {
  const recorder = new queencell.RecordingQueen();
  const { transactionId } = await recorder.send("a", 1);
  assert.equal((await recorder.getJob("a", transactionId)).state, "waiting");
  assert.equal((await recorder.getJob("b", transactionId)).state, "unknown");
  await recorder.complete(queencell.makeJob(1, { transactionId }));
  assert.equal((await recorder.getJob("a", transactionId)).state, "finished");
});

test("a schedule is read and removed as a timer", async () => {
  await queen.schedule("a", "k", "0 3 1 1 *", 1);
  assert.equal((await queen.getTimer("a", "k"))?.cron, "0 3 1 1 *");
  assert.equal(await queen.cancelTimer("a", "k"), true);
});

test("a target is set twice, read and removed", async () => {
  // The queue stays empty, so nothing calls the URL.
  const url = `${process.env.QUEEN_URL}/jobs`;
  const options = { secrets: `whsec_${"A".repeat(32)}`, concurrency: 2, resume: true };
  await queen.setTarget("t", `${url}?token=1`, options);
  const target = await queen.getTarget("t");
  assert.deepEqual([target?.url, target?.state, target?.lastError], [url, "healthy", null]);
  await queen.setTarget("t", `${url}?token=1`, options);
  assert.deepEqual(await queen.getTarget("t"), target);
  await queen.removeTarget("t");
  assert.equal(await queen.getTarget("t"), null);
});

test("a large import leaves in pushes that suit a slow line", async () => {
  let pushes = 0;
  subscribe("http.client.request.start", () => pushes++);
  await queen.sendMany(Array(12).fill({ queue: "b", data: "x".repeat(100_000) }));
  assert.ok(pushes >= 2);
});

test("a full queue holds back no other, and a cancelled send is withdrawn", async () => {
  const cancel = new AbortController();
  await queen.declare("l", { maxSize: 1, backPressure: true });
  await queen.send("l", "first");
  const blocked = queen.send("l", "cancelled", { signal: cancel.signal });
  await queen.send("m", 1);
  cancel.abort();
  await assert.rejects(blocked, { code: "cancelled", inDoubt: false });
  await queen.declare("l", { maxSize: 9 });
  await queen.send("l", "last");
  assert.deepEqual(await stored("l"), ["first", "last"]);
});

test("a send that waits for a full queue is not overtaken in another", async () => {
  await queen.declare("q", { maxSize: 1, backPressure: true });
  await queen.send("q", 0);
  const blocked = queen.send("q", 1);
  await queen.send("r", 1);
  const both = queen.sendMany(["q", "r"].map((queue) => ({ queue, data: 2 })));
  await queen.send("r", 3);
  await queen.declare("q", { maxSize: 9 });
  await Promise.all([blocked, both]);
  assert.deepEqual(await stored("r"), [1, 2, 3]);
});

test("a follow-up that is stored already is left out", async () => {
  const queue = "h";
  const unique = { queue, data: "unique", transactionId: "t" };
  await queen.sendMany([2, 3].map((data) => ({ queue: "g", data })));
  const handle = (job: queencell.Job) => queen.complete(job, [unique, { queue, data: job.data }]);
  await queen.work("g", handle, { maxJobs: 2 });
  assert.deepEqual((await stored(queue)).slice(-3), ["unique", 2, 3]);
});

test("untilEmpty includes the jobs that handlers send", async () => {
  await queen.send("n", 2);
  await queen.work("n", ({ data }) => data && queen.send("n", data - 1), { untilEmpty: true });
  assert.deepEqual(await stored("n"), [2, 1, 0]);
});

test("a doubled signal lets the job finish", async () => {
  await queen.send("o", 1);
  await queen.work("o", () => {
    process.emit("SIGTERM", "SIGTERM");
    process.kill(process.pid);
    return queen.send("o", 2);
  });
  assert.deepEqual(await stored("o"), [1, 2]);
});

test("sends that share a push keep their own traces", async () => {
  const parents = ["1", "2", "3"].map((digit) => `00-${digit.repeat(32)}-${digit.repeat(16)}-01`);
  const traces = parents.map((traceparent) =>
    propagation.extract(context.active(), { traceparent }),
  );
  await Promise.all(traces.map((trace) => context.with(trace, () => queen.send("k", 1))));
  const received: string[] = [];
  await queen.work("k", (job) => received.push(job.headers.traceparent), { maxJobs: 3 });
  assert.deepEqual(received, parents);
});

test("a timer and the results of complete carry their callers' traces", async () => {
  const parents = ["4", "5"].map((digit) => `00-${digit.repeat(32)}-${digit.repeat(16)}-01`);
  const traced = (traceparent: string, call: () => Promise<unknown>) =>
    context.with(propagation.extract(context.active(), { traceparent }), call);
  await traced(parents[0], () =>
    queen.setTimer("k", "traced", "timer", { delaySeconds: 0, timeoutSeconds: 600 }),
  );
  const received: string[] = [];
  async function handle(job: queencell.Job) {
    received.push(job.headers.traceparent);
    if (job.data !== "timer") return;
    await traced(parents[1], () => queen.complete(job, [{ queue: "k", data: "result" }]));
  }
  await queen.work("k", handle, { maxJobs: 2 });
  assert.deepEqual(received, parents);
});

test("send and complete keep the digits of JSON.rawJSON", async () => {
  const digits = "9007199254740993";
  const program = `
    import { Queen } from "queencell";
    const [queen, data] = [new Queen(), JSON.rawJSON("${digits}")];
    const kv = [{ op: "put", ns: "n", key: "k", value: data, ttlSeconds: 600 }];
    await queen.send("sent", data);
    await queen.work("sent", (job) => queen.complete(job, [{ queue: "results", data }], { kv }), { maxJobs: 1 });`;
  const key = String(execFileSync(`${process.env.PYTHON_TOOLS}/python`, ["cell.py"])).trim();
  execFileSync(process.execPath, ["--input-type=module", "--eval", program], {
    env: { ...process.env, QUEEN_KEY: key },
  });
  const reads = [
    ["fetch", { entries: [{ queue: "sent", offset: 0 }] }],
    ["fetch", { entries: [{ queue: "results", offset: 0 }] }],
    ["kv", { operations: [{ op: "get", ns: "n", key: "k" }] }],
  ];
  for (const [path, body] of reads) {
    const response = await fetch(`${process.env.QUEEN_URL}/api/v1/${path}`, {
      method: "POST",
      headers: { authorization: `Bearer ${key}` },
      body: JSON.stringify(body),
    });
    assert.match(await response.text(), new RegExp(digits));
  }
});

test("setTimer ends at its time limit", async () => {
  const silent = createServer(() => {}).listen(0, "127.0.0.1");
  await once(silent, "listening");
  const url = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const client = new queencell.Queen({ url, retrySeconds: 3600, logger: { warn() {} } });
  const set = () => client.setTimer("k", "k", 1, { delaySeconds: 60, timeoutSeconds: 0.2 });
  await assert.rejects(set, { code: "timeout", inDoubt: true });
  silent.close().closeAllConnections();
});

test("settings work as they are pasted", async () => {
  const { QUEEN_URL, QUEEN_KEY } = process.env;
  const pasted = new queencell.Queen({ url: `"${QUEEN_URL}/api/v1/"\r\n`, key: `'${QUEEN_KEY}'` });
  assert.equal((await pasted.send("m", 1)).status, "queued");
});

test("many concurrent sends all pass the rate limit", async () => {
  await Promise.all(Array.from({ length: 30 }, (_, n) => queen.send("i", n)));
  assert.equal((await stored("i")).length, 30);
});

// The plan takes 100 messages at once and then 20 a second, so the line needs 15 s.
test("the progress of other sends restarts only the default time limit", async () => {
  const client = new queencell.Queen({ retrySeconds: 12, logger: { warn() {} } });
  const line = Array.from({ length: 400 }, (_, n) => client.send("i", n));
  await assert.rejects(client.send("i", 0, { timeoutSeconds: 1 }), queencell.QueenError);
  await Promise.all(line);
});
