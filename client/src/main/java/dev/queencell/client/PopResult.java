package dev.queencell.client;

import java.util.AbstractList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The messages of one pop, as slices of the response's bytes. One pass locates each value, and a
 * value is decoded only when it is accessed. Immutable.
 */
public final class PopResult {
  /** Nothing popped. */
  public static final PopResult EMPTY = parse(JsonBytes.ascii("{}"));

  private final Rows rows;

  private final String queue;

  private final BooleanSupplier stopping;

  PopResult(Rows rows, String queue) {
    this(rows, queue, () -> false);
  }

  private PopResult(Rows rows, String queue, BooleanSupplier stopping) {
    this.stopping = stopping;
    this.queue = queue;
    this.rows = rows;
  }

  static PopResult parse(byte[] body) {
    return parse(body, "");
  }

  /** Reads the response to a pop of a queue; the name is empty for a pop by namespace or task. */
  static PopResult parse(byte[] body, String queue) {
    return new PopResult(
        new Rows("pop", body, Rows.Shape.UNDER_MESSAGES, PoppedMessage.COLUMNS), queue);
  }

  /** The same messages, which tell their handlers when the consume loop stops. */
  PopResult ofLoop(BooleanSupplier isStopped) {
    return new PopResult(rows, queue, isStopped);
  }

  public int size() {
    return rows.size();
  }

  public boolean isEmpty() {
    return size() == 0;
  }

  /** One message, a view on this result. */
  public PoppedMessage message(int index) {
    if (index < 0 || index >= size()) {
      throw new IndexOutOfBoundsException("message " + index + " of " + size());
    }
    return new PoppedMessage(rows, index, queue, stopping);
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
        return rows.size();
      }
    };
  }

  /** The lease that covers every message; empty when nothing was popped or the pop acked itself. */
  public String leaseId() {
    return isEmpty() ? "" : message(0).leaseId();
  }
}
