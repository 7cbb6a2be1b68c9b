package dev.queencell.client;

import java.io.Serial;

/** Thrown by {@link Message#complete} when the cell has refused the transaction. */
public final class RolledBackException extends QueenClientException {
  @Serial private static final long serialVersionUID = 1;

  private final String reason;
  private final boolean outcomeUnknown;

  RolledBackException(TransactionResult result, boolean outcomeUnknown) {
    super(
        "the job was not completed (%s): %s%s"
            .formatted(
                result.reason(),
                result.error(),
                outcomeUnknown ? "; an earlier attempt may have committed" : ""),
        null);
    this.reason = result.reason();
    this.outcomeUnknown = outcomeUnknown;
  }

  /**
   * The code of the rollback, such as {@code kv_precondition} for a required operation that did not
   * apply, or {@code ack_rejected} for a lease that has ended.
   */
  public String reason() {
    return reason;
  }

  /** Whether an earlier attempt, whose response was lost, may have committed. */
  @Override
  public boolean outcomeUnknown() {
    return outcomeUnknown;
  }
}
