// Works on the jobs of test_api_jobs.py with the page's functions.
import { once } from "node:events";
import { PermanentFailure, Queen } from "queencell";
import { translateBook } from "./books.ts";
import { callApi } from "./limited.js";

const get = (path) => fetch(`${process.env.API_URL}/${path}`);

function textOf(response) {
  if (response.status === 400) throw new PermanentFailure("refused");
  if (!response.ok) throw new Error(String(response.status));
  return response.text();
}

async function translate(job, page) {
  if (page === "hang") return once(job.signal, "abort");
  const text = await textOf(await callApi(job, () => get(page), 0));
  if (text === "held" && !job.stopping.aborted) await once(job.stopping, "abort");
  return text;
}

const handleBook = (job) => translateBook(job, (page) => translate(job, page));

async function call(job) {
  await textOf(await get(`began/${job.data}`));
  await textOf(await callApi(job, () => get(job.data)));
}

const queen = new Queen();
await Promise.all([
  queen.work("books", handleBook, { concurrency: 3 }),
  queen.work("hurried", handleBook, { timeoutSeconds: 2 }),
  queen.work("calls", call, { concurrency: 3 }),
]);
