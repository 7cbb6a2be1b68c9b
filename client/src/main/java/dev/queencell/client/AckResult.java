package dev.queencell.client;

import java.util.List;

/**
 * The result of a batch of acks.
 *
 * @param succeeded how many were applied
 * @param deadLettered how many of these created a dead letter
 * @param refused the others, with the broker's reason
 */
public record AckResult(int succeeded, int deadLettered, List<Refused> refused) {
  /** The error of an ack that came after its lease had ended, whatever the server's error text. */
  public static final String LEASE_EXPIRED = "invalid or expired lease";

  /**
   * An ack that the broker refused, with the reason.
   *
   * @param index position in the batch
   */
  public record Refused(int index, String error) {}

  public boolean allSucceeded() {
    return refused.isEmpty();
  }
}
