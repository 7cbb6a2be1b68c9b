package dev.queencell.broker.writer.retention;

import dev.queencell.broker.storage.Ring;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/**
 * Tracks which physical table (slot) new rows go to, for each ring: the slots for rows of one kind
 * and a similar lifetime. Retention rotates through them, so that it can truncate old ones.
 */
public final class TableSlots {
  private final Map<Ring, Short> slots = new EnumMap<>(Ring.class);
  private final Set<Ring> written = EnumSet.noneOf(Ring.class);

  /** The slot for a new row; without a ring, the slot that is never truncated. */
  public short slot(Ring ring) {
    if (ring == null) {
      return Ring.KEPT;
    }
    written.add(ring);
    return slots.get(ring);
  }

  /** Directs a ring's new rows to another slot. */
  public void moveOn(Ring ring, short slot) {
    slots.put(ring, slot);
    written.remove(ring);
  }

  public boolean isCurrentSlotWritten(Ring ring) {
    return written.contains(ring);
  }
}
