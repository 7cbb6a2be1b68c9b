// The HTTP client of Node itself.
//
// A request costs half of what it does with `fetch`. And `fetch` speaks HTTP/2 where it can, so it
// would send each retry on the connection that has just failed.
//
// Requests use the global agents, which follow the process's settings for proxies and certificates.
// An agent closes a connection after 5 idle seconds. Its settings are the application's, so the
// library extends that time on its own sockets.
/** @import { ClientRequest } from "node:http" */
/** @import { Socket } from "node:net" */
/** @import { HttpClient, Reply } from "./transport.js" */
import http from "node:http";
import https from "node:https";
import { connectionError } from "./errors.js";

const CONNECT_MS = 10_000;
// Gateways and NATs drop idle connections without notice, so one that has been idle for longer is
// *stale*.
const FRESH_MS = 5000;
// Common load balancers drop a connection after 60 s.
const IDLE_MS_MAX = 50_000;

/** @type {WeakMap<Socket, number>} */
const idleSince = new WeakMap();

/** @param {URL} url */
const moduleFor = ({ protocol }) => (protocol === "https:" ? https : http);

/** @param {URL} url */
const addressOf = ({ hostname, port, protocol }) => ({
  host: hostname.replace(/^\[|]$/g, ""),
  port: port || (protocol === "https:" ? 443 : 80),
});

/**
 * @param {ClientRequest} request
 * @param {URL} url
 * @param {(reason: Error) => void} abort
 */
function limitConnecting(request, url, abort) {
  request.once("socket", (socket) => {
    if (!socket.connecting) return;
    const error = () => Object.assign(new Error("could not connect"), { code: "CONNECT_TIMEOUT" });
    const timer = setTimeout(() => abort(error()), CONNECT_MS).unref();
    socket.once(url.protocol === "https:" ? "secureConnect" : "connect", () => clearTimeout(timer));
  });
}

/**
 * The idle connections to a server, in the order in which the agent would use them.
 * @param {URL} url
 */
function idleSockets(url) {
  const { host, port } = addressOf(url);
  const agent = moduleFor(url).globalAgent;
  const sockets = Object.entries(agent.freeSockets ?? {})
    .flatMap(([name, each]) => (name.startsWith(`${host}:${port}:`) && each) || [])
    .filter((socket) => !socket.destroyed);
  return Reflect.get(agent, "scheduling") === "fifo" ? sockets : sockets.reverse();
}

/**
 * Closes the connections that the agent would offer, up to the first that suits the request.
 * @param {URL} url
 * @param {(() => void) | undefined} onStale
 */
function skipUnsuitable(url, onStale) {
  const now = performance.now();
  for (const socket of idleSockets(url)) {
    const idleMs = now - (idleSince.get(socket) ?? now);
    if (idleMs <= FRESH_MS) return;
    if (onStale && idleMs < IDLE_MS_MAX) return onStale();
    socket.destroy();
  }
}

/**
 * Another timeout than the agent's default is the wish of the server, or of the application.
 * @param {Socket} socket
 * @param {URL} url
 */
function keepIdle(socket, url) {
  idleSince.set(socket, performance.now());
  const isDefault = socket.timeout === FRESH_MS && idleSockets(url).includes(socket);
  if (isDefault) socket.setTimeout(IDLE_MS_MAX);
}

/** @type {HttpClient} */
const nodeClient = {
  start(url, { method, headers, body, onResponse, onStale }) {
    /** @type {PromiseWithResolvers<Reply>} */
    const { promise: reply, resolve, reject } = Promise.withResolvers();
    skipUnsuitable(url, onStale);
    const request = moduleFor(url).request({
      ...addressOf(url),
      path: url.pathname + url.search,
      method,
      // Some firewalls refuse a request without a user agent.
      headers: { ...headers, "user-agent": "node" },
    });
    /** @param {Error} reason */
    function abort(reason) {
      reject(connectionError(url, reason));
      request.destroy();
    }
    if (!request.reusedSocket) limitConnecting(request, url, abort);
    request.on("error", abort).on("response", (response) => {
      onResponse();
      const { socket } = response;
      socket.once("free", () => keepIdle(socket, url));
      /** @type {Buffer[]} */
      const chunks = [];
      response.on("error", abort).on("data", (chunk) => chunks.push(chunk));
      response.on("end", () =>
        resolve({
          status: Number(response.statusCode),
          headers: { get: (name) => response.headers[name]?.toString() ?? null },
          text: Buffer.concat(chunks).toString(),
        }),
      );
    });
    // Node gives the body of a DELETE no length by itself.
    if (body != null) request.setHeader("content-length", Buffer.byteLength(body));
    request.end(body);
    return { reply, abort };
  },

  closeIdleConnections(url) {
    for (const socket of idleSockets(url)) socket.destroy();
  },
};

export { nodeClient };
