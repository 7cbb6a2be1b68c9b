package dev.queencell.client.internal.json;

/** The error codes by which the library distinguishes refusals. */
public final class Codes {
  public static final String BAD_REQUEST = "bad_request";
  public static final String INVALID_REQUEST = "invalid_request";
  public static final String IN_DOUBT = "in_doubt";
  public static final String NOT_COMMITTED = "not_committed";
  public static final String RATE_LIMITED = "rate_limited";
  public static final String REQUEST_TIMEOUT = "request_timeout";
  public static final String QUEUE_FULL = "queue_full";
  public static final String SPOOL_FULL = "spool_full";
  public static final String DATABASE_REFUSED = "database_refused";
  static final String LEASE_EXPIRED = "lease_expired";
  public static final String DUPLICATE = "duplicate";
  public static final String ALREADY_COMMITTED = "already_committed";
  public static final String MAYBE_COMMITTED = "maybe_committed";
  public static final String TARGET_NOT_FOUND = "target_not_found";
  public static final String TOO_MANY_MESSAGES = "too_many_messages";

  private Codes() {}
}
