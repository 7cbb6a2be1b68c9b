// How the TypeScript library reaches a cell that has TLS with a private CA.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, globalAgent } from "node:http";
import { createSecureServer } from "node:http2";
import { type AddressInfo, type Server, type Socket, connect } from "node:net";
import { dirname } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout } from "node:timers/promises";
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

/** A client with two idle connections to a server that answers like a cell, unless it `forget`s them. */
async function connected(t: TestContext, retrySeconds = 60) {
  const sockets: Socket[] = [];
  const requests: string[] = [];
  let forgotten = 0;
  const server = createServer({ keepAliveTimeout: 0 }, async ({ socket, url }, response) => {
    const number = sockets.indexOf(socket);
    requests.push(`${url!.slice("/api/v1/".length)} on ${number < 2 ? "old" : "new"}`);
    if (url!.endsWith("?wait=true")) await setTimeout(2500);
    if (number >= forgotten) response.end('[{"status":"queued"}]');
  }).on("connection", (socket) => sockets.push(socket));
  const queen = new Queen({ url: `http://${await listening(t, server)}`, retrySeconds, logger });
  await Promise.all([queen.request("POST", "a"), queen.request("POST", "b")]);
  requests.length = 0;
  return { queen, sockets, requests, forget: () => (forgotten = sockets.length) };
}

test("only a send that can be repeated uses a stale connection", async (t) => {
  const [healthy, dropped, hurried, once, other] = await Promise.all(
    Array.from({ length: 5 }, () => connected(t)),
  );
  await setTimeout(5100);
  for (const each of [dropped, hurried, once, other]) each.forget();
  await Promise.all([
    healthy.queen.send("jobs", 1),
    dropped.queen.send("jobs", 1),
    // A busy machine may need longer for the response.
    hurried.queen.send("jobs", 1, { timeoutSeconds: 2 }).catch(() => {}),
    once.queen.send("jobs", 1, { timeoutSeconds: 0 }),
    other.queen.request("POST", "ack"),
  ]);
  assert.equal(healthy.requests[0], "push on old");
  assert.deepEqual(dropped.requests, ["push on old", "push on new"]);
  assert.equal(hurried.sockets.length, 3);
  assert.deepEqual([once.requests, other.requests], [["push on new"], ["ack on new"]]);
  while (!dropped.sockets.slice(0, 2).every((socket) => socket.destroyed)) await setTimeout(20);
  assert.equal(Reflect.get(globalAgent, "options").timeout, 5000);
});

test("an idle connection does not keep the process alive", async () => {
  const report = `data:text/javascript,process.on("beforeExit", () => console.log(
    Object.keys(process.getBuiltinModule("https").globalAgent.freeSockets).length))`;
  assert.equal(await sendWith({}, "--import", report), "queued 0\n1");
});

test("an idempotent raw call is hedged, unless it is a long poll", async (t) => {
  const [poll, read] = await Promise.all([connected(t, 1), connected(t, 8)]);
  read.forget();
  await Promise.all([
    poll.queen.request("GET", "/api/v1/pop?wait=true"),
    read.queen.request("POST", "kv", [], { idempotent: true }),
  ]);
  assert.deepEqual(poll.requests, ["pop?wait=true on old"]);
  assert.deepEqual(read.requests, ["kv on old", "kv on new"]);
});

test("a missing setting fails each call and the health check, and a malformed one the constructor", async (t) => {
  for (const name of ["QUEEN_URL", "QUEEN_KEY"]) {
    const { mock } = t.mock.property(process, "env", { ...process.env, [name]: undefined });
    const queen = new Queen();
    mock.restore();
    const missing = { name: "TypeError", message: new RegExp(`set ${name}`) };
    await assert.rejects(queen.send("jobs", 1), missing);
    await assert.rejects(queen.getJob("jobs", "id"), missing);
    await assert.rejects(
      queen.work("jobs", () => {}),
      missing,
    );
    assert.equal(queen.isHealthy(), false);
  }
  assert.throws(() => new Queen({ url: "cell.test" }), /beginning with https/);
});
