package dev.queencell.client;

import dev.queencell.client.internal.json.MessageRow;
import dev.queencell.client.internal.json.PopResponse;
import java.util.AbstractList;
import java.util.List;

/**
 * The messages of one pop, as slices of the response's bytes. One pass locates each value, and a
 * value is decoded only when it is accessed. Immutable.
 */
public final class PopResult {
  /** Nothing popped. */
  public static final PopResult EMPTY = new PopResult(PopResponse.EMPTY);

  private final PopResponse response;

  PopResult(PopResponse response) {
    this.response = response;
  }

  public int size() {
    return response.size();
  }

  public boolean isEmpty() {
    return size() == 0;
  }

  /** One message, a view on this result. */
  public PoppedMessage message(int index) {
    if (index < 0 || index >= size()) {
      throw new IndexOutOfBoundsException("message " + index + " of " + size());
    }
    return new PoppedMessage(new MessageRow(response, index), null);
  }

  /** All messages, views on this result. */
  public List<PoppedMessage> messages() {
    return new AbstractList<>() {
      @Override
      public PoppedMessage get(int index) {
        return message(index);
      }

      @Override
      public int size() {
        return response.size();
      }
    };
  }

  /** The lease that covers every message; empty when nothing was popped or the pop acked itself. */
  public String leaseId() {
    return response.leaseId();
  }
}
