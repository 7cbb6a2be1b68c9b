// The TypeScript library's driver for scenarios.py.
import { existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { type Job, Postpone, Queen, QueenError, RetryLater } from "queencell";

const queen = new Queen();
const [count, leaseSeconds, timeoutSeconds, stopTimeoutSeconds] = process.argv
  .slice(3)
  .map((text) => Number(text) || undefined);
let flakyRuns = 0;
let busyRuns = 0;

async function handle(job: Job<string>) {
  const { data, signal } = job;
  console.log("start", data);
  if (data.startsWith("fast")) return console.log("end", data);
  if (data === "crash") process.exit(1);
  signal.onabort = () => console.log("lost", data);
  if (data === "poison" || (data === "flaky" && ++flakyRuns <= 2)) throw new Error("card declined");
  if (data === "later" && job.attempt === 1) throw new RetryLater(1);
  if (data === "busy" && ++busyRuns <= 2) throw new Postpone(1);
  if (data === "hang") await new Promise(() => {});
  if (data === "stuck-complete") await queen.complete(job, [{ queue: "results", data }]);
  if (data.startsWith("stuck")) {
    while (!existsSync("release")) await setTimeout(20);
    return console.log("end", data);
  }
  do await setTimeout(20, null, { signal });
  while (data === "hold" && !existsSync("release"));
  if (data === "chain") await queen.complete(job, [{ queue: "results", data }]);
  console.log("end", data);
}

async function watchHealth() {
  while (queen.isHealthy()) await setTimeout(100, null, { ref: false });
  console.log("unhealthy");
}

try {
  if (process.argv[2] === "send") {
    await queen.sendMany(
      Array.from({ length: count! }, (_, n) => ({ queue: "jobs", data: `${n}` })),
    );
  } else if (process.argv[2] === "each") {
    for (const name of process.argv.slice(4)) {
      queen
        .send("jobs", name === "huge" ? "x".repeat(300_000) : name, { timeoutSeconds: count })
        .then(
          () => console.log("sent", name),
          (error) => console.log(`unsent ${name} ${error.code} ${error.inDoubt}`),
        );
    }
  } else {
    process.once("SIGTERM", () => console.log("stopping"));
    if (timeoutSeconds) void watchHealth();
    await queen.work("jobs", handle, {
      group: "workers",
      concurrency: count,
      leaseSeconds,
      timeoutSeconds,
      stopTimeoutSeconds,
      maxOverdue: process.argv[7] ? Number(process.argv[7]) : undefined,
    });
  }
} catch (error) {
  console.log("error", error instanceof QueenError ? error.code : error);
  process.exitCode = 1;
}
