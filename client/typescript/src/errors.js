// The error classes, and which error code throws which.
/** @import * as api from "./api.js" */

const NOT_CONNECTED = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|ERR_PROXY_TUNNEL)$|CONNECT_TIMEOUT$/;
const UNTRUSTED = /CERT|UNABLE_TO_VERIFY/;

class PermanentFailure extends Error {
  name = "PermanentFailure";
}

class RetryLater extends Error {
  name = "RetryLater";

  /** @param {number} seconds */
  constructor(seconds, reason = `retry in ${seconds} s`) {
    super(reason);
    this.seconds = finiteSeconds(seconds);
  }
}

class Postpone extends Error {
  name = "Postpone";

  constructor(seconds = 1, reason = `postponed for ${seconds} s`) {
    super(reason);
    this.seconds = Math.max(1, finiteSeconds(seconds));
  }
}

/** @param {number} given */
function finiteSeconds(given) {
  const seconds = Number(given);
  if (!Number.isFinite(seconds))
    throw new TypeError(`seconds must be a finite number, got ${given}`);
  return seconds;
}

/** @implements {api.QueenError} */
class QueenError extends Error {
  name = this.constructor.name;
  code = "";
  status = 0;
  reason = "";
  retryAfter = 0;
  inDoubt = false;
  temporary = false;
  /** @type {string[]} */
  differingOptions = [];
  /** @type {api.Message[]} */
  unsent = [];
}

class InvalidRequestError extends QueenError {}
class UnauthorizedError extends QueenError {}
class ForbiddenError extends QueenError {}
class QuotaExceededError extends ForbiddenError {}
class NotFoundError extends QueenError {}
class PayloadTooLargeError extends QueenError {}
class LeaseLostError extends QueenError {}
class RateLimitedError extends QueenError {
  temporary = true;
}
class QueueFullError extends QueenError {
  temporary = true;
}
class UnavailableError extends QueenError {
  temporary = true;
}

// Where `require` loads a second copy of this module, `instanceof` holds across both.
for (const [name, Kind] of Object.entries({
  ForbiddenError,
  InvalidRequestError,
  LeaseLostError,
  NotFoundError,
  PayloadTooLargeError,
  PermanentFailure,
  Postpone,
  QueenError,
  QueueFullError,
  QuotaExceededError,
  RateLimitedError,
  RetryLater,
  UnauthorizedError,
  UnavailableError,
})) {
  const brand = Symbol.for(`queencell.${name}`);
  Object.defineProperty(Kind.prototype, brand, { value: true });
  Object.defineProperty(Kind, Symbol.hasInstance, {
    /** @param {any} thrown */
    value(thrown) {
      return this === Kind ? thrown?.[brand] === true : this.prototype.isPrototypeOf(thrown);
    },
  });
}

/** @type {Record<string, typeof QueenError | undefined>} */
const BY_CODE_OR_STATUS = {
  bad_request: InvalidRequestError,
  cluster_unknown: UnauthorizedError,
  quota_exceeded: QuotaExceededError,
  storage_quota_exceeded: QuotaExceededError,
  ephemeral_quota_exceeded: QuotaExceededError,
  queue_full: QueueFullError,
  connection_failed: UnavailableError,
  timeout: UnavailableError,
  in_doubt: UnavailableError,
  not_committed: UnavailableError,
  spool_full: UnavailableError,
  memory_full: UnavailableError,
  lease_expired: LeaseLostError,
  lease_invalid: LeaseLostError,
  maybe_committed: LeaseLostError,
  400: InvalidRequestError,
  401: UnauthorizedError,
  403: ForbiddenError,
  404: NotFoundError,
  408: UnavailableError,
  413: PayloadTooLargeError,
  429: RateLimitedError,
};

/**
 * The error for an error response, a failed item of a push, or a transaction that was rolled back.
 * @param {number} status
 * @param {{ error?: string, detail?: string, code?: string, reason?: string, differingOptions?: string[] }} body
 * @returns {QueenError}
 */
function errorOf(status, body) {
  const reason = body.reason ?? "";
  const code = body.code ?? reason;
  const Kind =
    BY_CODE_OR_STATUS[code] ??
    BY_CODE_OR_STATUS[status] ??
    (status >= 500 ? UnavailableError : QueenError);
  const error = new Kind(`${body.detail ?? body.error} (${code || status})`);
  error.differingOptions = body.differingOptions ?? [];
  return Object.assign(error, { code, status, reason, inDoubt: code === "in_doubt" });
}

/**
 * @param {URL} url
 * @param {any} cause the HTTP client's error
 */
function connectionError(url, cause) {
  const text = `no response from ${url.origin}: ${cause.message || cause.code}`;
  const error = errorOf(0, { code: "connection_failed", error: text });
  error.cause = cause;
  error.temporary = !UNTRUSTED.test(cause.code);
  error.inDoubt = error.temporary && !NOT_CONNECTED.test(cause.code);
  return error;
}

/** @param {QueenError} error */
function copyOf(error) {
  const Kind = /** @type {typeof QueenError} */ (error.constructor);
  return Object.assign(new Kind(error.message), error);
}

export {
  ForbiddenError,
  InvalidRequestError,
  LeaseLostError,
  NotFoundError,
  PayloadTooLargeError,
  PermanentFailure,
  Postpone,
  QueenError,
  QueueFullError,
  QuotaExceededError,
  RateLimitedError,
  RetryLater,
  UnauthorizedError,
  UnavailableError,
  connectionError,
  copyOf,
  errorOf,
};
