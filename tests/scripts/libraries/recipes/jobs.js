// The handlers of the Node worker process. Each run leaves lines in the file `runs`.
import { appendFileSync, existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { Postpone } from "queencell";

// A child would take seconds to load it.
const Sentry = process.send ? undefined : await import("@sentry/node");

const note = (line) => appendFileSync("runs", `${line}\n`);

function begin({ data }) {
  Sentry?.setTag(data, "set");
  note(data);
  if (data === "crash") process.exit(9);
  if (data === "postpone") throw new Postpone(3600);
  if (data.startsWith("fail")) throw new Error(data);
}

function run(job) {
  begin(job);
  note(`${job.data} done in ${job.partition}`);
}

async function runAsync(job) {
  await setTimeout(0);
  begin(job);
  if (job.data === "wait") await setTimeout(3_600_000, null, { signal: job.stopping });
  while (job.data.startsWith("slow") && !existsSync("go")) await setTimeout(50);
  note(`${job.data} done in ${job.partition}`);
}

// A slow plain handler would block the event loop.
export const sendMail = (job) =>
  process.env.KIND === "async" || /slow|wait/.test(job.data) ? runAsync(job) : run(job);
export const render = sendMail;
