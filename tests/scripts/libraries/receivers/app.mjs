// Serves the TypeScript receiver for calls.py, with the handler that app.py describes: in Hono on the
// first port, and in Express on the second.
import { serve } from "@hono/node-server";
import express from "express";
import { Hono } from "hono";
import { PermanentFailure, Postpone, RetryLater, receiver } from "queencell";
import { Webhook } from "standardwebhooks";

const receive = receiver((job) => {
  const { data, queue, partition, headers, transactionId, attempt } = job;
  console.log(JSON.stringify([data, queue, partition, headers, transactionId, attempt]));
  if (data === "poison") throw new Error(job.lastAttempt ? "given up" : "card declined");
  if (data === "later" && attempt === 1) throw new RetryLater(0.5);
  if (data === "busy") throw new Postpone(1.5);
  if (data === "invalid") throw new PermanentFailure("no such user");
  if (data?.built) return new Response("busy", { status: data.built });
  if (data?.json) return Response.json({}, { status: data.json });
  if (data?.fetched) return fetch(data.fetched);
  return data?.returned;
});

const app = new Hono();
app.post("/plain", (c) => receive(c.req.raw));
// The reference library verifies the call with each of the secrets.
app.post("/judged", async (c) => {
  const body = await c.req.raw.clone().text();
  for (const secret of process.env.QUEEN_TARGET_SECRET.split(",")) {
    new Webhook(secret).verify(body, c.req.header());
  }
  return receive(c.req.raw);
});
serve({ fetch: app.fetch, hostname: "127.0.0.1", port: Number(process.argv[2]) });

const route = async ({ headers, body }, res) => {
  const response = await receive(
    new Request("http://localhost", { method: "POST", headers, body }),
  );
  res
    .status(response.status)
    .set(Object.fromEntries(response.headers))
    .send(await response.text());
};
express()
  .post("/plain", express.raw({ type: "*/*" }), route)
  .listen(Number(process.argv[3]), "127.0.0.1");
