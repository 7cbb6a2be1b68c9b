package dev.queencell.api.route;

import dev.queencell.api.json.Members;

/**
 * Whether a request is sent again when its answer was lost, so that the broker may have carried it
 * out. The proxy and a standby both follow this rule. A request that was not carried out may always
 * be sent again.
 */
public enum Repeat {
  /** A second try could undo another client's change, or answer that the first one had lost. */
  NEVER,
  /**
   * Reads, renewals and pops. Every try of a pop names the same lease, and so do its
   * acknowledgements.
   */
  ALWAYS,
  /**
   * A push whose messages all have a transaction id. The next try says {@code again=true}, and the
   * broker refuses what deduplication does not cover. The proxy also repeats other pushes, under a
   * name by which the broker finds the earlier tries.
   */
  WITH_IDS,
  /** SQS sends and transactions. Only the proxy repeats them, under a name as for a push. */
  BY_NAME,
  /** Acknowledgements that all name their lease or complete their message. */
  WITH_LEASE;

  /** Follows the name of a request whose earlier try may have been carried out. */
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

  /** Without its lease a failure could be counted for somebody else's try of the message. */
  private static boolean isBoundToLease(Members item) {
    var status = item.text("status");
    return isGiven(item.text("leaseId")) || status == null || status.equals("completed");
  }

  private static boolean isGiven(String text) {
    return text != null && !text.isEmpty();
  }
}
