// What the TypeScript library does beyond the shared scenarios. All tests share one tenant.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import * as queencell from "queencell";

const warnings: string[] = [];
const queen = new queencell.Queen({ logger: { warn: (text) => warnings.push(text) } });

async function stored(queue: string) {
  const { entries } = await queen.request("POST", "fetch", { entries: [{ queue, offset: 0 }] });
  return entries[0].records.map((record: { payload: unknown }) => record.payload);
}

test("the package exports the classes that it declares", () => {
  const types = readFileSync("node_modules/queencell/src/api.d.ts", "utf8");
  assert.deepEqual(Object.keys(queencell), types.match(/(?<=^export class )\w+/gm)?.sort());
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
  assert.deepEqual(jobs, [{ ...fields, queue, data: ["ü"], attempt: 1, signal: jobs[0].signal }]);
});

test("declare changes only the named options", async () => {
  const configure = (options: object) =>
    queen.request("POST", "configure", { queue: "a", options });
  const { options } = await configure({ leaseTime: 7, maxSize: 9 });
  await queen.declare("a", { retryLimit: 8 });
  assert.deepEqual((await configure({})).options, { ...options, retryLimit: 8 });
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

test("a raw call returns plain text", async () => {
  assert.match(await queen.request("GET", "metrics"), /# TYPE/);
});

test("any thrown value fails only its job", async () => {
  const values = [undefined, Object.create(null), new queencell.PermanentFailure("\0\ud800")];
  await queen.declare("f", { delivery: "shared", retryLimit: 100 });
  await queen.send("f", 1);
  await queen.work("f", (job) => Promise.reject(values[job.attempt - 1]), { maxJobs: 3 });
  const { messages } = await queen.request("GET", "dlq?queue=f");
  assert.equal(messages[0].errorMessage, "PermanentFailure: \ufffd");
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

test("many concurrent sends all pass the rate limit", async () => {
  await Promise.all(Array.from({ length: 30 }, (_, n) => queen.send("i", n)));
  assert.equal((await stored("i")).length, 30);
});
