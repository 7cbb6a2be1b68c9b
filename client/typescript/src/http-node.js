// The HTTP client of Node itself.
//
// A request costs half of what it does with `fetch`. And `fetch` speaks HTTP/2 where it can, so it
// would send each retry on the connection that has just failed.
//
// Requests use the global agents, which follow the process's settings for proxies and certificates.
/** @import { ClientRequest } from "node:http" */
/** @import { HttpClient, Reply } from "./transport.js" */
import http from "node:http";
import https from "node:https";
import { connectionError } from "./errors.js";

const CONNECT_MS = 10_000;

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

/** @type {HttpClient} */
const nodeClient = {
  start(url, { method, headers, body, onResponse }) {
    /** @type {PromiseWithResolvers<Reply>} */
    const { promise: reply, resolve, reject } = Promise.withResolvers();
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
    const { host, port } = addressOf(url);
    for (const [name, sockets] of Object.entries(moduleFor(url).globalAgent.freeSockets ?? {})) {
      if (name.startsWith(`${host}:${port}:`)) sockets?.forEach((socket) => socket.destroy());
    }
  },
};

export { nodeClient };
