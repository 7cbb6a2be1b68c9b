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
  UnauthorizedError,
  UnavailableError,
} = require("./errors.js");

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
  UnauthorizedError,
  UnavailableError,
};
