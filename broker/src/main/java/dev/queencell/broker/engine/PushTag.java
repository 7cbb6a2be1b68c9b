package dev.queencell.broker.engine;

import java.util.UUID;

/**
 * Ties a message to its place in a push that a proxy has named. The tag stands in the message's id
 * in place of counter and random bits, so it costs no stored byte, and every try of the push gives
 * an item the same tag.
 *
 * @param value 46 bits of the push's name, followed by 12 bits to which the item's index is added
 * @param attempt the same object for all items of one try
 */
public record PushTag(long value, Object attempt) {
  private static final int INDEX_BITS = 12;
  private static final long MASK = (1L << 58) - 1;

  public static PushTag of(UUID pushName, int index, Object attempt) {
    return new PushTag(
        ((pushName.getLeastSignificantBits() << INDEX_BITS) + index) & MASK, attempt);
  }

  /** The bits of a message id in which a tag stands. */
  public static long valueIn(long idHigh, long idLow) {
    return ((idLow >>> 16 << INDEX_BITS) | (idHigh & 0xfff)) & MASK;
  }

  /** The part of a tag that up to 4,096 items of a push share. */
  public static long nameIn(long value) {
    return value >>> INDEX_BITS;
  }

  /** Whether an id bears this tag. */
  public boolean isIn(UUID id) {
    return valueIn(id.getMostSignificantBits(), id.getLeastSignificantBits()) == value;
  }
}
