package dev.queencell.client.internal.json;

import dev.queencell.client.PushStatus;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** The response to a push. It has a failure for each item, or none if no item has failed. */
public record PushResponse(byte[] body, List<PushStatus> statuses, List<Failure> failures) {
  private static final byte[][] STATUS = Rows.columns("status");
  private static final byte[] QUEUED = JsonBytes.ascii("\"queued\"");

  /**
   * Why an item failed, as one of the {@link Codes} and as text; both are empty for a stored one.
   */
  public record Failure(String code, String text) {}

  public static PushResponse parse(byte[] body, int expected) {
    var rows = new Rows(body, Rows.Shape.ARRAY, STATUS);
    if (rows.size() != expected) {
      throw Json.malformed("%d rows for %d items".formatted(rows.size(), expected));
    }
    var statuses = new PushStatus[expected];
    Arrays.setAll(
        statuses, i -> rows.is(i, 0, QUEUED) ? PushStatus.QUEUED : status(rows.string(i, 0)));
    var all = Arrays.asList(statuses);
    return new PushResponse(
        body, all, all.contains(PushStatus.FAILED) ? failures(body) : List.of());
  }

  private static List<Failure> failures(byte[] body) {
    var rows = new Rows(body, Rows.Shape.ARRAY, Rows.columns("code", "error"));
    return IntStream.range(0, rows.size())
        .mapToObj(i -> new Failure(rows.string(i, 0), rows.string(i, 1)))
        .toList();
  }

  private static PushStatus status(String word) {
    return switch (word) {
      case "queued" -> PushStatus.QUEUED;
      case "duplicate" -> PushStatus.DUPLICATE;
      case "buffered" -> PushStatus.BUFFERED;
      default -> PushStatus.FAILED;
    };
  }

  /** Each item's message id, and its transaction id. */
  public Rows ids() {
    return new Rows(body, Rows.Shape.ARRAY, Rows.columns("message_id", "transaction_id"));
  }
}
