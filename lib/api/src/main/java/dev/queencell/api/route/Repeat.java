package dev.queencell.api.route;

import dev.queencell.api.json.Members;

/**
 * A route's retry rule: whether a request may be sent again after its response was lost, when the
 * broker may already have executed it. The proxy and a standby broker both follow this rule. A
 * request that was certainly not executed may always be retried.
 */
public enum Repeat {
  /** A retry could undo another client's change, or wrongly report a lost race. */
  NEVER,
  /**
   * Reads, renewals and pops. Every attempt of a pop names the same lease, and so do its
   * acknowledgements.
   */
  ALWAYS,
  /**
   * A push whose messages all have a transaction id. A retry has {@code again=true}, and the broker
   * refuses what deduplication does not cover. The proxy also retries other pushes, under a name by
   * which the broker finds the earlier attempts.
   */
  WITH_IDS,
  /** SQS sends and transactions. Only the proxy retries them, under a name as for a push. */
  BY_NAME,
  /** Acknowledgements that all name their lease or complete their message. */
  WITH_LEASE;

  /** The suffix of the name of a request whose earlier attempt may have been executed. */
  public static final String AGAIN = ";again";

  /** True when carrying out a request with this body twice is the same as doing so once. */
  public boolean isIdempotent(byte[] body) {
    return switch (this) {
      case NEVER, BY_NAME -> false;
      case ALWAYS -> true;
      case WITH_IDS -> allHaveIds(body);
      case WITH_LEASE -> areBoundToLeases(body);
    };
  }

  private static boolean allHaveIds(byte[] push) {
    return Members.of(push, "items", "transactionId")
        .all("items", item -> isGiven(item.text("transactionId")));
  }

  private static boolean areBoundToLeases(byte[] body) {
    var request = Members.of(body, "acknowledgments", "leaseId", "status");
    return request.hasList("acknowledgments")
        ? request.all("acknowledgments", Repeat::isBoundToLease)
        : request.isObject() && isBoundToLease(request);
  }

  /**
   * Without its lease, a failure could be counted against another consumer's delivery of the
   * message.
   */
  private static boolean isBoundToLease(Members item) {
    var status = item.text("status");
    return isGiven(item.text("leaseId")) || status == null || status.equals("completed");
  }

  private static boolean isGiven(String text) {
    return text != null && !text.isEmpty();
  }
}
