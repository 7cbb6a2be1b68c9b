// The endpoint of a target: verifies the cell's calls, and turns a handler's outcome into the
// response. It uses only the web platform's APIs, so it also runs where Node's are missing.
/** @import * as api from "./api.js" */
import { retryMs } from "./acks.js";
import { PermanentFailure, Postpone, RetryLater } from "./errors.js";
import { describe, logFailure } from "./failures.js";
import { checkHandler, refuseGenerator } from "./handlers.js";
import { checkNames } from "./messages.js";
import { secretsOf } from "./targets.js";

const CLOCK_TOLERANCE_SECONDS = 300;
const HEADER_PREFIX = "queen-header-";
const HMAC = { name: "HMAC", hash: "SHA-256" };

/** @type {typeof api.receiver} */
function receiver(handler, options = {}) {
  checkNames(options, ["secrets", "logger"]);
  checkHandler(handler);
  const { logger = console } = options;
  return async (request) => {
    // A framework's build loads the route without its secrets, so they are read at each call.
    const secrets = secretsOf(options.secrets);
    if (secrets.length === 0) return refuse("the receiver has no secret; set QUEEN_TARGET_SECRET");
    const body = await request.arrayBuffer();
    const refusal = await refusalOf(request.headers, body, secrets);
    if (refusal) return refuse(refusal);
    const challenge = request.headers.get("queen-challenge");
    if (challenge)
      return new Response(null, { status: 204, headers: { "queen-challenge": challenge } });
    const fields = jobFields(request.headers);
    try {
      const result = await handler({
        data: JSON.parse(new TextDecoder().decode(body)),
        ...fields,
        // Deno logs a warning for a request whose signal has been read.
        get signal() {
          return request.signal;
        },
      });
      refuseGenerator(result);
      if (isOwnResponse(result) && result.status >= 400) {
        throw new Error(`the handler returned the status ${result.status}`);
      }
      return new Response(null, { status: 204 });
    } catch (error) {
      if (error instanceof Postpone) return postponement(error);
      logFailure(logger, fields, error);
      return failure(error);
    }
  };
}

/**
 * Whether the handler has built this response; one that `fetch` returns has a URL. Hono's server
 * replaces the global class, so `instanceof` alone would miss the platform's responses there.
 * @param {any} result
 * @returns {result is Response}
 */
const isOwnResponse = (result) =>
  (result instanceof Response || result?.[Symbol.toStringTag] === "Response") && !result.url;

/** @param {string} reason */
const refuse = (reason) => new Response(reason, { status: 401 });

/**
 * Verifies a call as https://www.standardwebhooks.com specifies.
 * @param {Headers} headers
 * @param {ArrayBuffer} body
 * @param {string[]} secrets
 */
async function refusalOf(headers, body, secrets) {
  const timestamp = headers.get("webhook-timestamp") ?? "";
  if (!/^[0-9]{1,15}$/.test(timestamp)) return "the request is not signed";
  const start = new TextEncoder().encode(`${headers.get("webhook-id") ?? ""}.${timestamp}.`);
  const signed = new Uint8Array(start.length + body.byteLength);
  signed.set(start);
  signed.set(new Uint8Array(body), start.length);
  const expected = await Promise.all(secrets.map((secret) => signature(secret, signed)));
  const given = headers.get("webhook-signature")?.split(" ") ?? [];
  if (!expected.some((one) => given.some((other) => isEqual(one, other)))) {
    return "the signature does not match: the receiver has another secret, or the body was changed";
  }
  if (Math.abs(Date.now() / 1000 - Number(timestamp)) > CLOCK_TOLERANCE_SECONDS) {
    return `the timestamp is more than ${CLOCK_TOLERANCE_SECONDS} s from the receiver's clock`;
  }
  return null;
}

/**
 * @param {string} secret
 * @param {Uint8Array<ArrayBuffer>} signed
 */
async function signature(secret, signed) {
  const bytes = Uint8Array.fromBase64(secret.slice("whsec_".length));
  const key = await crypto.subtle.importKey("raw", bytes, HMAC, false, ["sign"]);
  return `v1,${new Uint8Array(await crypto.subtle.sign(HMAC, key, signed)).toBase64()}`;
}

/**
 * Takes the same time wherever the texts differ.
 * @param {string} expected
 * @param {string} given
 */
function isEqual(expected, given) {
  let difference = expected.length ^ given.length;
  for (let at = 0; at < expected.length; at++) {
    difference |= expected.charCodeAt(at) ^ given.charCodeAt(at);
  }
  return difference === 0;
}

/**
 * The cell percent-encodes values, and writes `--` for `%` in the names of a message's own headers.
 * @param {Headers} headers
 */
function jobFields(headers) {
  /** @type {[string, string][]} */
  const own = [];
  headers.forEach((value, name) => {
    if (!name.startsWith(HEADER_PREFIX)) return;
    const encodedName = name.slice(HEADER_PREFIX.length).replaceAll("--", "%");
    own.push([decodeURIComponent(encodedName), decodeURIComponent(value)]);
  });
  return {
    queue: decodeURIComponent(headers.get("queen-queue") ?? ""),
    partition: decodeURIComponent(headers.get("queen-partition") ?? "Default"),
    headers: Object.fromEntries(own),
    transactionId: decodeURIComponent(headers.get("queen-transaction-id") ?? ""),
    attempt: Number(headers.get("queen-attempt") ?? 1),
    lastAttempt: headers.get("queen-last-attempt") === "true",
  };
}

/** @param {Postpone} request */
function postponement(request) {
  return new Response(null, { status: 500, headers: { "queen-postpone": wholeSeconds(request) } });
}

/** @param {RetryLater | Postpone} thrown */
const wholeSeconds = (thrown) => String(Math.ceil(retryMs(thrown) / 1000));

/**
 * 429 and 503 would slow the whole target, so a job that asks for a later retry gets 500.
 * @param {unknown} thrown
 */
function failure(thrown) {
  const isPermanent = thrown instanceof PermanentFailure;
  const response = new Response(describe(thrown), { status: isPermanent ? 422 : 500 });
  if (isPermanent) response.headers.set("webhook-delivery", "abort-message");
  if (thrown instanceof RetryLater) {
    response.headers.set("queen-retry-after", wholeSeconds(thrown));
  }
  return response;
}

export { receiver };
