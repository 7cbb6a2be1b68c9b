package dev.queencell.client;

import java.util.Map;

/**
 * The error codes by which the library distinguishes refusals. Only this class parses the text of
 * an error, for servers that send no code: Queen MQ (a broker with the same API) and earlier
 * releases.
 */
final class Codes {
  static final String IN_DOUBT = "in_doubt";
  static final String NOT_COMMITTED = "not_committed";
  static final String RATE_LIMITED = "rate_limited";
  static final String REQUEST_TIMEOUT = "request_timeout";
  static final String QUEUE_FULL = "queue_full";
  static final String SPOOL_FULL = "spool_full";
  static final String DATABASE_REFUSED = "database_refused";
  static final String LEASE_EXPIRED = "lease_expired";
  static final String TARGET_NOT_FOUND = "target_not_found";
  static final String TOO_MANY_MESSAGES = "too_many_messages";

  private static final Map<String, String> BY_TEXT =
      Map.of(
          "its commit is in doubt", IN_DOUBT,
          "not committed", NOT_COMMITTED,
          "queue is full, try again later", QUEUE_FULL,
          "the spool is full or can't be written", SPOOL_FULL,
          "refused by the database", DATABASE_REFUSED);

  private Codes() {}

  /** The code of a pushed item that failed; empty when it is unknown. */
  static String ofItem(String sent, String error) {
    return sent.isEmpty() ? BY_TEXT.getOrDefault(error, "") : sent;
  }

  /** The reason of a refused request; empty when it is unknown. */
  static String reason(String sent, int status, String error) {
    if (sent.isEmpty() && status == 429 && error.contains("msgs_burst")) {
      return TOO_MANY_MESSAGES;
    }
    if (sent.isEmpty() && status == 403 && error.contains("scope")) {
      return QueenStatusException.MISSING_SCOPE;
    }
    return sent;
  }
}
