// The HTTP client of every runtime but Node itself.
/** @import { HttpClient } from "./transport.js" */
import { connectionError } from "./errors.js";

/** @type {HttpClient} */
const fetchClient = {
  start(url, { method, headers, body, onResponse }) {
    /** @type {RequestInit} */
    const request = { method, headers, body, redirect: "manual" };
    const controller = new AbortController();
    async function send() {
      try {
        const response = await fetch(url.href, { ...request, signal: controller.signal });
        onResponse();
        return { status: response.status, headers: response.headers, text: await response.text() };
      } catch (/** @type {any} */ failure) {
        void new Request(url, request); // Throws if the fault is in the arguments.
        throw connectionError(url, failure.cause ?? failure);
      }
    }
    return { reply: send(), abort: (reason) => controller.abort(reason) };
  },
};

export { fetchClient };
