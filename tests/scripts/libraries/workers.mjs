// Runs the TypeScript library in workerd, the runtime of Cloudflare Workers, with one client for all
// requests. WORKERD_MODULES has Miniflare, and the current folder has the library installed.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { after, test } from "node:test";

const { Miniflare } = createRequire(`${process.env.WORKERD_MODULES}/`)("miniflare");
const { QUEEN_URL, QUEEN_KEY } = process.env;

const script = `
  import { Queen } from "./node_modules/queencell/src/index.js";
  const queen = new Queen(${JSON.stringify({ url: QUEEN_URL, key: QUEEN_KEY })});
  export default {
    async fetch(request) {
      const sends = (await request.json()).map((data) => queen.send("jobs", data));
      return Response.json((await Promise.all(sends)).map((receipt) => receipt.status));
    },
  };`;

const pushes = [];
const relay = new EventEmitter();

/** Forwards a push to the cell. One that begins with "held" first waits for the event `release`. */
async function outboundService(request) {
  const body = await request.text();
  pushes.push(JSON.parse(body).items.map((item) => item.payload));
  if (pushes.at(-1)[0] === "held") await Promise.all([once(relay, "release"), relay.emit("held")]);
  const headers = { authorization: request.headers.get("authorization") };
  return fetch(request.url, { method: "POST", headers, body });
}

const modules = { "worker.js": { type: "esm", contents: script } };
for (const path of globSync("node_modules/queencell/src/*.js")) {
  modules[path] = { type: "esm", contents: readFileSync(path, "utf8") };
}
const manifest = { mainModule: "worker.js", modules };
const worker = new Miniflare({
  cf: false,
  telemetry: { enabled: false },
  workers: [
    {
      config: { name: "shop", compatibilityDate: "2026-12-01", manifest },
      dev: { outboundService: { type: "fetcher", handler: outboundService } },
    },
  ],
});
after(() => worker.dispose());

async function send(...payloads) {
  const request = { method: "POST", body: JSON.stringify(payloads) };
  return (await worker.dispatchFetch("http://localhost/", request)).json();
}

test("no send waits for that of another request", async () => {
  const held = send("held");
  await once(relay, "held");
  assert.deepEqual(await Promise.all([send(1), send(2)]), [["queued"], ["queued"]]);
  relay.emit("release");
  assert.deepEqual([await held, await send(3)], [["queued"], ["queued"]]);
});

test("sends without an await between them share a push, in order", async () => {
  assert.deepEqual(await send("a", "b", "c"), ["queued", "queued", "queued"]);
  assert.deepEqual(pushes.at(-1), ["a", "b", "c"]);
});
