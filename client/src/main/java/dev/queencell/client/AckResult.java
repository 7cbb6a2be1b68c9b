package dev.queencell.client;

import java.util.ArrayList;
import java.util.List;

/**
 * The answer to a batch of acks.
 *
 * @param succeeded how many were carried out
 * @param deadLettered how many of these filed a dead letter
 * @param refused the others, with the broker's reason
 */
public record AckResult(int succeeded, int deadLettered, List<Refused> refused) {
  /** The reason of an ack that came after its lease had ended. */
  public static final String LEASE_EXPIRED = "invalid or expired lease";

  private static final byte[] SUCCESS = JsonBytes.ascii("success");
  private static final byte[] DLQ = JsonBytes.ascii("dlq");
  private static final byte[] ERROR = JsonBytes.ascii("error");
  private static final byte[] TRUE = JsonBytes.ascii("true");

  /**
   * An ack that was not carried out.
   *
   * @param index position in the batch
   */
  public record Refused(int index, String error) {}

  static AckResult parse(byte[] body, int expected) {
    var counts = new Counts();
    var json = new JsonCursor("ack", body);
    if (json.take('{')) {
      counts.readRow(json);
    } else {
      json.expect('[');
      while (json.nextRow()) {
        counts.readRow(json);
      }
    }
    if (counts.rows != expected) {
      throw BadAnswer.of("ack", "%d rows for %d acks".formatted(counts.rows, expected));
    }
    return new AckResult(counts.succeeded, counts.deadLettered, List.copyOf(counts.refused));
  }

  public boolean allSucceeded() {
    return refused.isEmpty();
  }

  /** Folds the rows as they are read. */
  private static final class Counts {
    private final List<Refused> refused = new ArrayList<>();
    private int rows;
    private int succeeded;
    private int deadLettered;

    void readRow(JsonCursor json) {
      boolean success = false;
      boolean dlq = false;
      var error = "";
      while (json.nextName()) {
        if (json.is(SUCCESS)) {
          success = json.value().is(TRUE);
        } else if (json.is(DLQ)) {
          dlq = json.value().is(TRUE);
        } else if (json.is(ERROR)) {
          error = json.value().string();
        } else {
          json.value();
        }
      }
      if (success) {
        succeeded++;
        deadLettered += dlq ? 1 : 0;
      } else {
        refused.add(new Refused(rows, error));
      }
      rows++;
    }
  }
}
