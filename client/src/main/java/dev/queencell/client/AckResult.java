package dev.queencell.client;

import java.util.ArrayList;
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

  private static final byte[][] COLUMNS = Rows.columns("success", "dlq", "error", "code");
  private static final int SUCCESS = 0;
  private static final int DLQ = 1;
  private static final int ERROR = 2;
  private static final int CODE = 3;
  private static final byte[] TRUE = JsonBytes.ascii("true");

  /**
   * An ack that the broker refused, with the reason.
   *
   * @param index position in the batch
   */
  public record Refused(int index, String error) {
    static Refused of(int index, String code, String error) {
      return new Refused(index, code.equals(Codes.LEASE_EXPIRED) ? LEASE_EXPIRED : error);
    }
  }

  static AckResult parse(byte[] body, int expected) {
    var rows = new Rows(body, Rows.Shape.ARRAY_OR_ONE_ROW, COLUMNS);
    if (rows.size() != expected) {
      throw Json.malformed("%d rows for %d acks".formatted(rows.size(), expected));
    }
    var refused = new ArrayList<Refused>();
    int deadLettered = 0;
    for (int i = 0; i < expected; i++) {
      if (!rows.is(i, SUCCESS, TRUE)) {
        refused.add(Refused.of(i, rows.string(i, CODE), rows.string(i, ERROR)));
      } else if (rows.is(i, DLQ, TRUE)) {
        deadLettered++;
      }
    }
    return new AckResult(expected - refused.size(), deadLettered, List.copyOf(refused));
  }

  public boolean allSucceeded() {
    return refused.isEmpty();
  }
}
