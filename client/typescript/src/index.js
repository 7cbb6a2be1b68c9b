export { Queen } from "./client.js";
export {
  ForbiddenError,
  InvalidRequestError,
  LeaseLostError,
  NotFoundError,
  PayloadTooLargeError,
  PermanentFailure,
  QueenError,
  QueueFullError,
  QuotaExceededError,
  RateLimitedError,
  UnauthorizedError,
  UnavailableError,
} from "./errors.js";
