package dev.queencell.client;

import dev.queencell.client.internal.json.PushResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * The result of a push: a status for each item, in request order. Statuses are parsed at once, and
 * ids only on demand, since most producers never read them. Immutable.
 */
public final class PushResult {
  private final PushResponse response;

  /**
   * The result for one pushed item.
   *
   * @param messageId for a duplicate, the id of the original message
   */
  public record Item(String messageId, String transactionId, PushStatus status) {}

  PushResult(byte[] body, int expected) {
    response = PushResponse.parse(body, expected);
  }

  public int size() {
    return response.statuses().size();
  }

  public PushStatus status(int index) {
    return response.statuses().get(index);
  }

  /** Whether every item was accepted. */
  public boolean allAccepted() {
    return response.statuses().stream().allMatch(PushStatus::accepted);
  }

  /** All rows with their ids. */
  public List<Item> items() {
    var ids = response.ids();
    var items = new ArrayList<Item>(size());
    for (int i = 0; i < size(); i++) {
      items.add(new Item(ids.string(i, 0), ids.string(i, 1), status(i)));
    }
    return items;
  }
}
