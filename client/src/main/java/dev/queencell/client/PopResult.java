package dev.queencell.client;

import java.util.AbstractList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The messages of one pop, as slices of the response's bytes. One pass locates each value, and a
 * value is decoded only when it is accessed. Immutable.
 */
public final class PopResult {
  /** The wanted fields beside the messages. */
  static final byte[][] FIELDS =
      Rows.columns("prefetch", "acknowledged", "popRefused", "undeclaredSpan");

  static final int ACKNOWLEDGED = 1;
  static final int POP_REFUSED = 2;
  private static final int PREFETCH = 0;
  private static final int UNDECLARED_SPAN = 3;

  /** Nothing popped. */
  public static final PopResult EMPTY = parse(JsonBytes.ascii("{}"));

  private final Rows rows;

  private final PopOrigin origin;

  PopResult(Rows rows, PopOrigin origin) {
    this.rows = rows;
    this.origin = origin;
  }

  static PopResult parse(byte[] body) {
    return parse(body, new PopOrigin("", ""));
  }

  static PopResult parse(byte[] body, PopOrigin origin) {
    return new PopResult(new Rows(body, PoppedMessage.COLUMNS, FIELDS), origin);
  }

  /**
   * The same messages, through which handlers complete their jobs and see that the worker stops.
   */
  PopResult handledBy(PopOrigin.Completer completer, BooleanSupplier stopping) {
    return new PopResult(rows, origin.handledBy(completer, stopping));
  }

  /** Whether a worker may hold the queue's jobs before it can start them. */
  boolean allowsPrefetch() {
    return rows.field(PREFETCH).asBoolean(false);
  }

  /** Whether an earlier pop has made a worker's group {@code span}, though no option says so. */
  boolean isUndeclaredSpan() {
    return rows.field(UNDECLARED_SPAN).asBoolean(false);
  }

  int sizeBytes() {
    return rows.bytes.length;
  }

  /** A pop may mix modes: {@code SPAN} if any message has it, else {@code SHARED} if any has. */
  DeliveryMode mode() {
    var mode = DeliveryMode.ORDERED;
    for (int i = 0; i < size() && mode != DeliveryMode.SPAN; i++) {
      var own = message(i).delivery();
      mode = own == DeliveryMode.ORDERED ? mode : own;
    }
    return mode;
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
    return new PoppedMessage(rows, index, origin);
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
