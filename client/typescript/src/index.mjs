// `import` and `require` share one copy of the classes, so that `instanceof` holds across both.
import queencell from "./index.js";

export const {
  ForbiddenError,
  InvalidRequestError,
  LeaseLostError,
  NotFoundError,
  PayloadTooLargeError,
  PermanentFailure,
  Queen,
  QueenError,
  QueueFullError,
  QuotaExceededError,
  RateLimitedError,
  RecordingQueen,
  RetryLater,
  UnauthorizedError,
  UnavailableError,
  makeJob,
} = queencell;
