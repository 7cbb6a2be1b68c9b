package dev.queencell.broker.storage;

/**
 * The slots of {@linkplain Ring rings} that may hold a queue's rows. A read looks into these and
 * into slot 0, and each slot costs it a probe of an index.
 *
 * @param last below {@code first} for a queue that has only ever written slot 0
 */
public record SlotRange(short first, short last) {
  public static final SlotRange NONE = new SlotRange((short) 1, (short) 0);
  public static final SlotRange ALL = new SlotRange((short) 1, Short.MAX_VALUE);

  /** The slots of a ring; none for null. */
  public static SlotRange of(Ring ring) {
    return ring == null ? NONE : new SlotRange(ring.firstSlot, ring.lastSlot);
  }

  /** The smallest range that covers both. */
  public SlotRange with(SlotRange other) {
    if (last < first || other.last < other.first) {
      return last < first ? other : this;
    }
    return new SlotRange((short) Math.min(first, other.first), (short) Math.max(last, other.last));
  }
}
