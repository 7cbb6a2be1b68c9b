package dev.queencell.proxy.meter;

/** The destination to which the meter sends its batches of usage records. */
@FunctionalInterface
public interface UsageSink {
  /**
   * The result of sending a usage batch.
   *
   * @param reason the receiver's error text; empty if there is none
   */
  record Outcome(Kind kind, String reason) {
    /** Added, now or before. */
    public static final Outcome TAKEN = new Outcome(Kind.TAKEN, "");

    /** The receiver is unavailable, or the result is unknown; the same batch may be sent again. */
    public static final Outcome UNAVAILABLE = new Outcome(Kind.UNAVAILABLE, "");

    /** Something went wrong with this batch; it may have been added, and may be sent again. */
    public static Outcome failed(String reason) {
      return new Outcome(Kind.FAILED, reason);
    }

    /** Nothing of the batch was added, and a retry of the same batch would be refused too. */
    public static Outcome refused(String reason) {
      return new Outcome(Kind.REFUSED, reason);
    }
  }

  /**
   * The possible results of sending a usage batch: accepted, receiver unavailable, failed (may be
   * retried) or refused for good.
   */
  enum Kind {
    TAKEN,
    UNAVAILABLE,
    FAILED,
    REFUSED
  }

  /** Sends a batch; sending one again adds nothing. */
  Outcome send(UsageBatch batch);
}
