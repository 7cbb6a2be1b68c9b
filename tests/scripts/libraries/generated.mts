// A client with the types that openapi-typescript generates from the proxy's document.
import assert from "node:assert/strict";
import createClient from "openapi-fetch";
import type { QueueOptions } from "queencell";
import type { components, paths } from "./openapi.js";

type Changes = components["schemas"]["QueueOptionChanges"];
type Effective = Omit<Changes, `retentionSinkHold${string}`>;
/** Compiles only while the library and the document have the same queue options. */
export const sameOptions = (
  a: Required<Effective>,
  b: Required<QueueOptions>,
): [typeof b, typeof a] => [a, b];

const api = createClient<paths>({
  baseUrl: process.env.QUEEN_URL,
  headers: { authorization: `Bearer ${process.env.QUEEN_KEY}` },
});
const queue = "jobs";

assert.equal((await api.GET("/api/v1/account")).data?.limits.msgs_burst, 100);
const configured = await api.POST("/api/v1/configure", {
  body: { queue, options: { delivery: "shared", ttl: null } },
});
assert.equal(configured.data?.options.delivery, "shared");
const cancelled = await api.POST("/api/v1/timers", {
  body: { operations: [{ op: "cancel", queue, timerKey: "k" }] },
});
assert.equal(cancelled.data?.results[0].status, "absent");

await api.POST("/api/v1/push", { body: { items: [{ queue, payload: { n: 1 } }] } });
const popped = await api.GET("/api/v1/pop/queue/{queue}", { params: { path: { queue } } });
const { transactionId, partitionId, leaseId, data } = popped.data!.messages[0];
const committed = await api.POST("/api/v1/transaction", {
  body: {
    operations: [
      { type: "ack", transactionId, partitionId, leaseId },
      { type: "push", queue, payload: data },
    ],
  },
});
assert.equal(committed.data?.success, true);
