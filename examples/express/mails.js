// The jobs. Each kind of mail has its own queue and handlers, so newsletters never delay a reset.
import { mkdir, writeFile } from "node:fs/promises";
import { PermanentFailure } from "queencell";

/** @typedef {import("queencell").Job<{ id: string, to: string }>} MailJob */

export const HANDLERS_BY_KIND = new Map([
  ["reset", 5],
  ["newsletter", 1],
]);

/**
 * Names the file after the id in the job's data, so that a retry or a replay writes no second mail.
 * @param {MailJob} job
 */
export async function deliver({ data: { id, to }, queue, signal }) {
  if (!/^[^\s@]+@[^\s@]+$/.test(to)) throw new PermanentFailure("not a mail address");
  await mkdir("sent", { recursive: true });
  const file = `sent/${encodeURIComponent(id)}.eml`;
  await writeFile(file, `To: ${to}\nSubject: Your ${queue}\n`, { signal });
}

/**
 * @param {import("queencell").Queen} queen
 * @param {(job: MailJob) => unknown} handler
 * @param {import("queencell").WorkOptions} options
 */
export const work = (queen, handler, options) =>
  Promise.all(
    Array.from(HANDLERS_BY_KIND, ([queue, concurrency]) =>
      queen.work(queue, handler, { concurrency, ...options }),
    ),
  );
