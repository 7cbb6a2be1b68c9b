package dev.queencell.client;

/** The error codes by which the library distinguishes refusals. */
final class Codes {
  static final String BAD_REQUEST = "bad_request";
  static final String INVALID_REQUEST = "invalid_request";
  static final String IN_DOUBT = "in_doubt";
  static final String NOT_COMMITTED = "not_committed";
  static final String RATE_LIMITED = "rate_limited";
  static final String REQUEST_TIMEOUT = "request_timeout";
  static final String QUEUE_FULL = "queue_full";
  static final String SPOOL_FULL = "spool_full";
  static final String DATABASE_REFUSED = "database_refused";
  static final String LEASE_EXPIRED = "lease_expired";
  static final String DUPLICATE = "duplicate";
  static final String ALREADY_COMMITTED = "already_committed";
  static final String MAYBE_COMMITTED = "maybe_committed";
  static final String TARGET_NOT_FOUND = "target_not_found";
  static final String TOO_MANY_MESSAGES = "too_many_messages";

  private Codes() {}
}
