// How the TypeScript library reaches a cell that has TLS with a private CA.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createSecureServer } from "node:http2";
import { type AddressInfo, type Server, type Socket, connect } from "node:net";
import { dirname } from "node:path";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { Queen } from "queencell";

const { QUEEN_URL, NODE_EXTRA_CA_CERTS } = process.env as Record<string, string>;
const logger = { warn() {} };

async function listening(t: TestContext, server: Server) {
  server.on("connection", (socket) => t.after(() => socket.destroy()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Sends a message from another process, and resolves to the outcome and the calls of `fetch`. */
async function sendWith(env: NodeJS.ProcessEnv, ...options: string[]) {
  const program = `
    import { Queen } from "queencell";
    let fetches = 0;
    const plain = fetch;
    globalThis.fetch = (url, init) => (fetches++, plain(url, init));
    const outcome = await new Queen().send("jobs", 1).catch((error) => error);
    console.log(outcome.status || outcome.cause.code + " " + outcome.temporary, fetches);`;
  const { stdout } = await promisify(execFile)(
    process.execPath,
    [...options, "--input-type=module", "--eval", program],
    { env: { QUEEN_URL, QUEEN_KEY: process.env.QUEEN_KEY, NODE_EXTRA_CA_CERTS, ...env } },
  );
  return stdout.trim();
}

test("only Node itself leaves fetch", async () => {
  assert.equal(await sendWith({}), "queued 0");
  for (const runtime of ["deno", "bun", "workerd", "edge-light"]) {
    assert.equal(await sendWith({}, `--conditions=${runtime}`), "queued 1", runtime);
  }
});

test("a certificate that is not trusted ends a send at once", async () => {
  const outcome = await sendWith({ NODE_EXTRA_CA_CERTS: undefined });
  assert.equal(outcome, "DEPTH_ZERO_SELF_SIGNED_CERT false 0");
});

test("HTTPS_PROXY counts with NODE_USE_ENV_PROXY, unless NO_PROXY names the cell", async (t) => {
  const cell = new URL(QUEEN_URL);
  const tunnels: unknown[] = [];
  const proxy = createServer().on("connect", (request, socket) => {
    tunnels.push(request.url);
    socket.on("error", () => {}).write("HTTP/1.1 200 OK\r\n\r\n");
    socket.pipe(connect(Number(cell.port), cell.hostname).on("error", () => {})).pipe(socket);
  });
  const env = { HTTPS_PROXY: `http://${await listening(t, proxy)}`, NODE_USE_ENV_PROXY: "1" };
  for (const more of [{ NODE_USE_ENV_PROXY: undefined }, { NO_PROXY: cell.hostname }]) {
    assert.deepEqual([await sendWith({ ...env, ...more }), tunnels], ["queued 0", []]);
  }
  assert.deepEqual([await sendWith(env), tunnels], ["queued 0", [cell.host]]);
});

test("behind a proxy that offers HTTP/2, a retry gets none of the connections that have died", async (t) => {
  const tls = {
    cert: readFileSync(NODE_EXTRA_CA_CERTS),
    key: readFileSync(`${dirname(NODE_EXTRA_CA_CERTS)}/key.pem`),
  };
  const ports = new Set<Socket["remotePort"]>();
  let [dead, unanswered] = [new Set(), 0];
  const front = createSecureServer({ ...tls, allowHTTP1: true }, ({ socket }, response) => {
    ports.add(socket.remotePort);
    if (dead.has(socket.remotePort)) unanswered++;
    else response.end("{}");
  });
  // The retry starts after half of this, before Node closes an idle connection by itself.
  const queen = new Queen({ url: `https://${await listening(t, front)}`, retrySeconds: 9, logger });
  await Promise.all(["a", "b", "c"].map((queue) => queen.request("POST", "configure", { queue })));
  dead = new Set(ports);
  await queen.declare("d");
  assert.ok(unanswered <= 1);
});

test("a request is in doubt once it has had a connection", async (t) => {
  const server = createServer((_, response) => {
    response.writeHead(200, { "content-length": 9 }).write("{", () => response.destroy());
  });
  const queen = new Queen({ url: `http://${await listening(t, server)}`, retrySeconds: 0, logger });
  await assert.rejects(queen.declare("a"), { code: "connection_failed", inDoubt: true });
  server.close();
  await assert.rejects(queen.declare("a"), { code: "connection_failed", inDoubt: false });
});

test("a raw call may have any text in its path and body, but no malformed method", async () => {
  const queen = new Queen({ logger });
  await queen.request("post", "configure", { queue: "a ü", options: {} });
  assert.equal((await queen.request("GET", "resources/queues/a ü")).name, "a ü");
  await assert.rejects(queen.request("G T", "resources/queues"), TypeError);
});
