package dev.queencell.broker.engine.rule;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Sliding-window log of one partition's recent deliveries to one consumer group, which enforces the
 * queue option {@code partitionRate}: no window of the given length holds more deliveries than the
 * limit, wherever the window begins. A token bucket would let twice the limit into one window.
 *
 * <p>Deliveries within a sixteenth of a window share an entry, which counts from the last of them.
 * The log therefore has about seventeen entries at any rate, and a partition reaches at least 16/17
 * of its rate. Immutable.
 */
public final class DeliveryLog {
  public static final DeliveryLog EMPTY = new DeliveryLog(new long[0]);

  private static final int SLICES = 16;
  private static final int OBJECTS_BYTES = 32;

  /** Pairs of a time in microseconds and a number of deliveries, oldest first. */
  private final long[] entries;

  private DeliveryLog(long[] entries) {
    this.entries = entries;
  }

  /** Reads a stored log. Entries in the future, after the clock went back, count from now. */
  public static DeliveryLog of(byte[] stored, long nowMicros) {
    var entries = new long[stored.length / Long.BYTES];
    ByteBuffer.wrap(stored).asLongBuffer().get(entries);
    for (int at = 0; at < entries.length; at += 2) {
      entries[at] = Math.min(entries[at], nowMicros);
    }
    return new DeliveryLog(entries);
  }

  /** The heap that the log takes. */
  public int heapBytes() {
    return entries.length == 0 ? 0 : OBJECTS_BYTES + entries.length * Long.BYTES;
  }

  public byte[] toBytes() {
    var bytes = ByteBuffer.allocate(entries.length * Long.BYTES);
    bytes.asLongBuffer().put(entries);
    return bytes.array();
  }

  /** How many more deliveries the limit allows now. */
  public int available(long nowMicros, int limit, long windowMicros) {
    long available = limit;
    for (int at = firstIn(nowMicros, windowMicros); at < entries.length; at += 2) {
      available -= entries[at + 1];
    }
    return (int) Math.max(0, available);
  }

  /** The earliest time at which the limit allows a delivery. */
  public long nextCapacityMicros(int limit, long windowMicros) {
    long counted = 0;
    for (int at = entries.length - 2; at >= 0; at -= 2) {
      counted += entries[at + 1];
      if (counted >= limit) {
        return entries[at] + windowMicros;
      }
    }
    return 0;
  }

  /** Whether no delivery counts any more. */
  public boolean isOver(long nowMicros, long windowMicros) {
    return firstIn(nowMicros, windowMicros) == entries.length;
  }

  /** The log after more deliveries. */
  public DeliveryLog plus(long nowMicros, int deliveries, long windowMicros) {
    int first = firstIn(nowMicros, windowMicros);
    long sliceMicros = windowMicros / SLICES;
    boolean joins =
        first < entries.length
            && entries[entries.length - 2] / sliceMicros == nowMicros / sliceMicros;
    var next = Arrays.copyOfRange(entries, first, entries.length + (joins ? 0 : 2));
    next[next.length - 2] = nowMicros;
    next[next.length - 1] += deliveries;
    return new DeliveryLog(next);
  }

  /** The log without a delivery that was made at a time, if it still holds that delivery. */
  public DeliveryLog minus(long deliveredMicros, long windowMicros) {
    long sliceMicros = windowMicros / SLICES;
    for (int at = 0; at < entries.length; at += 2) {
      if (entries[at] / sliceMicros == deliveredMicros / sliceMicros && entries[at + 1] > 0) {
        var next = entries.clone();
        next[at + 1]--;
        return new DeliveryLog(next);
      }
    }
    return this;
  }

  private int firstIn(long nowMicros, long windowMicros) {
    int at = 0;
    while (at < entries.length && entries[at] + windowMicros <= nowMicros) {
      at += 2;
    }
    return at;
  }
}
