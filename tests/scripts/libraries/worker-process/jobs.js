// The jobs of the Node recipe. Each run leaves a line in the file `runs`.
import { appendFileSync, existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

async function run(name) {
  appendFileSync("runs", `${name}\n`);
  while (name.startsWith("slow") && !existsSync("go")) await setTimeout(50);
  appendFileSync("runs", `${name} done\n`);
}

export async function render(name) {
  if (name === "crash") process.exit(9);
  await run(name);
}

export async function sendMail(job, connection) {
  // Here, since the children would each take seconds to load it.
  (await import("@sentry/node")).setTag(job.data, "set");
  if (job.data.startsWith("drop")) {
    await connection.query("SELECT pg_terminate_backend(pg_backend_pid())").catch(() => {});
    // Sentry leaves out an error that equals the last one.
    throw new Error(job.data);
  }
  await connection.query("SELECT 1");
  await run(job.data);
}
