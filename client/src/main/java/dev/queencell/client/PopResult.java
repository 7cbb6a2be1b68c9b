package dev.queencell.client;

import dev.queencell.client.internal.json.MessageRow;
import dev.queencell.client.internal.json.PopResponse;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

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
    return new PoppedMessage(new MessageRow(response, Objects.checkIndex(index, size())), null);
  }

  /** All messages, views on this result. */
  public List<PoppedMessage> messages() {
    return IntStream.range(0, size()).mapToObj(this::message).toList();
  }

  /** The lease that covers every message; empty when nothing was popped or the pop acked itself. */
  public String leaseId() {
    return isEmpty() ? "" : message(0).leaseId();
  }
}
