// A cheaper `fetch` for a worker's pops, which would spend most of their time in web streams.
//
// It calls the undici dispatcher behind Node's `fetch`, so it has the same connections, and the
// proxy and certificates of `setGlobalDispatcher`.

// The number is the version of the interface that all copies of undici share.
const DISPATCHER = Symbol.for("undici.globalDispatcher.1");
const originalFetch = globalThis.fetch;

/**
 * @typedef {{ get(name: string): string | null | undefined }} ReplyHeaders
 * @typedef {{ status: number, headers: ReplyHeaders, text(): Promise<string> }} Reply
 */

/**
 * Uses `fetch` before its first call, outside Node, and when the application has replaced it.
 * @param {string} url
 * @param {RequestInit & { signal: AbortSignal }} request
 * @returns {Promise<Reply>}
 */
function dispatch(url, request) {
  const dispatcher = Reflect.get(globalThis, DISPATCHER);
  if (!dispatcher || fetch !== originalFetch) return fetch(url, request);
  const { method, headers, body, signal } = request;
  const { origin, pathname, search } = new URL(url);
  return new Promise((respond, fail) => {
    /** @type {Promise<string>} */
    const text = new Promise((resolve, reject) => {
      /** @type {Buffer[]} */
      const chunks = [];
      signal.addEventListener("abort", () => reject(signal.reason));
      const handler = {
        /** @param {() => void} abort */
        onConnect(abort) {
          if (signal.aborted) abort();
          else signal.addEventListener("abort", () => abort());
        },
        /** @type {(status: number, fields: Buffer[]) => boolean} */
        onHeaders(status, fields) {
          if (status >= 200) respond({ status, headers: byName(fields), text: () => text });
          return true;
        },
        /** @param {Buffer} chunk */
        onData: (chunk) => chunks.push(chunk) > 0,
        onComplete: () => resolve(Buffer.concat(chunks).toString()),
        onError: reject,
      };
      // Some firewalls refuse a request without the user agent that `fetch` adds.
      const all = { ...headers, "user-agent": "node" };
      dispatcher.dispatch({ origin, path: pathname + search, method, headers: all, body }, handler);
    });
    text.catch(fail);
  });
}

/** @param {Buffer[]} fields names and values in turn */
function byName(fields) {
  const headers = new Map();
  for (let index = 0; index < fields.length; index += 2) {
    headers.set(fields[index].toString().toLowerCase(), fields[index + 1].toString());
  }
  return headers;
}

export { dispatch };
