package dev.queencell.broker.engine;

import java.util.UUID;

/**
 * A partition's id on the wire: a UUID (version 8, RFC 9562) made of the numbers of its queue and
 * itself, so that no second key is stored and the queue is found without a look-up.
 */
public record PartitionId(long queue, long partition) {
  private static final long VERSION_8 = 0x8000L;
  private static final long VARIANT = 0x8000_0000_0000_0000L;
  private static final long PARTITION_MASK = 0x3fff_ffff_ffff_ffffL;

  public UUID toUuid() {
    return new UUID(queue << 16 | VERSION_8, VARIANT | partition);
  }

  public static PartitionId of(UUID uuid) {
    return new PartitionId(
        uuid.getMostSignificantBits() >>> 16, uuid.getLeastSignificantBits() & PARTITION_MASK);
  }

  /** Reads a client's text; null when it is no UUID at all. */
  public static PartitionId parse(String text) {
    if (text.length() != 36) {
      return null;
    }
    try {
      return of(UUID.fromString(text));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
