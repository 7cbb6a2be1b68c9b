// @ts-nocheck
// Calls of the HTTP API. A call that fails throws an Error with the response's `status`,
// and the `code`, `reason` and `field` of its body.
import { search } from "./address.js";
import { followClock } from "./clock.js";
import { parseExact } from "./json.js";

/** Longer than broker and proxy let a request wait. */
const TIMEOUT_MS = 45_000;

/** The headers of every call; the session sets them. */
export const identity = {};

/** When a call last replaced the session's cookie; infinite while such a call is under way. */
let renewedAt = 0;

/** Awaits a call that replaces the cookie. A poll with the old cookie must not sign the person out. */
export function renewingSession(pending) {
  renewedAt = Infinity;
  return pending.finally(() => (renewedAt = performance.now()));
}

/** A template tag that escapes the names in a path. */
export const route = (texts, ...names) => String.raw(texts, ...names.map(encodeURIComponent));

/**
 * `body` is a value or JSON text; `exact` is for answers that hold payloads; see `parseExact`.
 * @param {{ query?: object, body?: object | string, exact?: boolean, headers?: object }} options
 */
export async function call(method, path, { query, body, exact, headers } = {}) {
  const began = performance.now();
  const sentMs = Date.now();
  const response = await fetch(path + search(query), {
    method,
    headers: { ...identity, ...(body && { "Content-Type": "application/json" }), ...headers },
    body: typeof body === "object" ? JSON.stringify(body) : body,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch(() => {
    const doubt =
      method === "GET" ? "" : " The request may have succeeded: check before you retry.";
    throw new Error(`The server is not responding.${doubt}`);
  });
  followClock(response, sentMs);
  const text = await response.text();
  const isJson = text && response.headers.get("Content-Type")?.includes("json");
  const answer = isJson ? (exact ? parseExact : JSON.parse)(text) : text;
  if (response.ok) return answer;
  if (response.status === 401 && path.startsWith("/api/") && began > renewedAt)
    dispatchEvent(new Event("signed-out"));
  const { code, reason, field } = answer;
  if (code === "account_changed") dispatchEvent(new Event("account-changed"));
  const message =
    answer.detail ??
    answer.error ??
    answer.message ??
    `The server responded with HTTP ${response.status}.`;
  throw Object.assign(new Error(message), { status: response.status, code, reason, field });
}

export const get = (path, query) => call("GET", path, { query });
export const getExact = (path, query) => call("GET", path, { query, exact: true });
export const post = (path, body = {}) => call("POST", path, { body });
export const put = (path, body) => call("PUT", path, { body });
export const del = (path, query, body) => call("DELETE", path, { query, body });
