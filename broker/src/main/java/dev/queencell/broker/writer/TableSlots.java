package dev.queencell.broker.writer;

import dev.queencell.broker.store.Ring;
import java.util.EnumMap;
import java.util.Map;

/** Which slot of each ring the writer writes to. Used by the writer's thread. */
public final class TableSlots {
  private final Map<Ring, Current> slots = new EnumMap<>(Ring.class);

  /** A slot, and whether anything has gone to it. */
  private static final class Current {
    final short bucket;
    boolean written;

    Current(short bucket) {
      this.bucket = bucket;
    }
  }

  /** The bucket for a row that is about to be written; for no ring, the one that keeps. */
  public short bucket(Ring ring) {
    if (ring == null) {
      return Ring.KEPT;
    }
    var current = slots.get(ring);
    current.written = true;
    return current.bucket;
  }

  /** From here on a ring is written elsewhere. */
  public void moveOn(Ring ring, short bucket) {
    slots.put(ring, new Current(bucket));
  }

  /** Whether anything has gone to a ring since it moved on. */
  public boolean isWritten(Ring ring) {
    return slots.get(ring).written;
  }
}
