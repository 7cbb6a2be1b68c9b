package dev.queencell.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The result of a push: a status for each item, in request order. Statuses are parsed at once, and
 * ids only on demand, since most producers never read them. Immutable.
 */
public final class PushResult {
  private static final byte[][] STATUS = Rows.columns("status");
  private static final byte[] QUEUED = JsonBytes.ascii("\"queued\"");

  private final byte[] body;
  private final PushStatus[] statuses;

  /**
   * The result for one pushed item.
   *
   * @param messageId for a duplicate, the id of the original message
   */
  public record Item(String messageId, String transactionId, PushStatus status) {}

  private PushResult(byte[] body, PushStatus[] statuses) {
    this.body = body;
    this.statuses = statuses;
  }

  static PushResult parse(byte[] body, int expected) {
    var rows = new Rows(body, Rows.Shape.ARRAY, STATUS);
    if (rows.size() > expected) {
      throw Json.malformed("more rows than the " + expected + " items sent");
    }
    if (rows.size() < expected) {
      throw Json.malformed("%d rows for %d items".formatted(rows.size(), expected));
    }
    var statuses = new PushStatus[expected];
    for (int i = 0; i < expected; i++) {
      statuses[i] = rows.is(i, 0, QUEUED) ? PushStatus.QUEUED : PushStatus.of(rows.string(i, 0));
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
    var ids = new Rows(body, Rows.Shape.ARRAY, Rows.columns("message_id", "transaction_id"));
    var items = new ArrayList<Item>(size());
    for (int i = 0; i < size(); i++) {
      items.add(new Item(ids.string(i, 0), ids.string(i, 1), statuses[i]));
    }
    return items;
  }

  /**
   * Why a pushed item failed, as one of the {@link Codes} and as text; both are empty for an
   * accepted item.
   */
  record Failure(String code, String text) {
    boolean inDoubt() {
      return code.equals(Codes.IN_DOUBT);
    }
  }

  List<Failure> errors() {
    var rows = new Rows(body, Rows.Shape.ARRAY, Rows.columns("code", "error"));
    var errors = new ArrayList<Failure>(size());
    for (int i = 0; i < size(); i++) {
      errors.add(new Failure(rows.string(i, 0), rows.string(i, 1)));
    }
    return errors;
  }
}
