package dev.queencell.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The answer to a push: a status per item in request order, read at once; ids only on demand, since
 * most producers never look at them. Immutable.
 */
public final class PushResult {
  private static final byte[] STATUS = JsonBytes.ascii("status");
  private static final byte[] QUEUED = JsonBytes.ascii("\"queued\"");

  private final byte[] body;
  private final PushStatus[] statuses;

  /**
   * One item's answer.
   *
   * @param messageId of a duplicate, the original's
   */
  public record Item(String messageId, String transactionId, PushStatus status) {}

  private PushResult(byte[] body, PushStatus[] statuses) {
    this.body = body;
    this.statuses = statuses;
  }

  static PushResult parse(byte[] body, int expected) {
    var statuses = new PushStatus[expected];
    int count = 0;
    var json = new JsonCursor("push", body);
    json.expect('[');
    while (json.nextRow()) {
      if (count == expected) {
        throw BadAnswer.of("push", "more rows than the " + expected + " items sent");
      }
      var status = PushStatus.FAILED;
      while (json.nextName()) {
        if (json.is(STATUS)) {
          status = json.value().is(QUEUED) ? PushStatus.QUEUED : PushStatus.of(json.string());
        } else {
          json.value();
        }
      }
      statuses[count++] = status;
    }
    if (count < expected) {
      throw BadAnswer.of("push", "%d rows for %d items".formatted(count, expected));
    }
    return new PushResult(body, statuses);
  }

  public int size() {
    return statuses.length;
  }

  public PushStatus status(int index) {
    return statuses[index];
  }

  /** Whether every item was accepted. */
  public boolean allAccepted() {
    return Arrays.stream(statuses).allMatch(PushStatus::accepted);
  }

  /** All rows with their ids. */
  public List<Item> items() {
    var items = new ArrayList<Item>(statuses.length);
    int index = 0;
    for (var row : Json.MAPPER.readTree(body)) {
      items.add(
          new Item(
              row.path("message_id").asString(""),
              row.path("transaction_id").asString(""),
              statuses[index++]));
    }
    return items;
  }

  /** Why each row failed; empty for the others. */
  List<String> errors() {
    return Json.MAPPER
        .readTree(body)
        .valueStream()
        .map(row -> row.path("error").asString(""))
        .toList();
  }
}
