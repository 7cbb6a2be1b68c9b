"use strict";
const { Queen } = require("./client.js");
const {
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
  RetryLater,
  UnauthorizedError,
  UnavailableError,
} = require("./errors.js");
const { RecordingQueen, makeJob } = require("./testing.js");

module.exports = {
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
};
