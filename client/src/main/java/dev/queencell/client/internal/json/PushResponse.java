package dev.queencell.client.internal.json;

import dev.queencell.client.PushStatus;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** The response to a push. Statuses are parsed at once, and the rest on demand. Immutable. */
public record PushResponse(byte[] body, List<PushStatus> statuses) {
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
    return new PushResponse(body, Arrays.asList(statuses));
  }

  private static PushStatus status(String word) {
    return switch (word) {
      case "queued" -> PushStatus.QUEUED;
      case "duplicate" -> PushStatus.DUPLICATE;
      case "buffered" -> PushStatus.BUFFERED;
      default -> PushStatus.FAILED;
    };
  }

  public List<Failure> failures() {
    var rows = columns("code", "error");
    return IntStream.range(0, rows.size())
        .mapToObj(i -> new Failure(rows.string(i, 0), rows.string(i, 1)))
        .toList();
  }

  public Rows columns(String... names) {
    return new Rows(body, Rows.Shape.ARRAY, Rows.columns(names));
  }
}
