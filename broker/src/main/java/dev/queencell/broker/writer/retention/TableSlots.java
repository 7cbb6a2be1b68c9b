package dev.queencell.broker.writer.retention;

import dev.queencell.broker.store.Ring;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/** Which slot of each ring the writer writes to. Used by the writer's thread. */
public final class TableSlots {
  private final Map<Ring, Short> slots = new EnumMap<>(Ring.class);
  private final Set<Ring> written = EnumSet.noneOf(Ring.class);

  /** The slot for a row that is about to be written; for no ring, the one that keeps. */
  public short slot(Ring ring) {
    if (ring == null) {
      return Ring.KEPT;
    }
    written.add(ring);
    return slots.get(ring);
  }

  /** From here on a ring is written elsewhere. */
  public void moveOn(Ring ring, short slot) {
    slots.put(ring, slot);
    written.remove(ring);
  }

  /** Whether anything has gone to a ring since it moved on. */
  public boolean isWritten(Ring ring) {
    return written.contains(ring);
  }
}
