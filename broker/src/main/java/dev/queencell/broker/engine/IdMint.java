package dev.queencell.broker.engine;

import dev.queencell.broker.host.Host;
import java.util.SplittableRandom;
import java.util.UUID;

/**
 * Generates message ids: UUIDv7 (RFC 9562) with milliseconds, a counter, random bits, and a 16-bit
 * checksum, the <em>mark</em>. By the mark the broker recognises an id that it may have generated,
 * without storing any. One in 32,768 foreign ids has the mark too, so the mark only decides where a
 * deduplication key is looked up. Used by one thread; generators are seeded apart, and never
 * collide in practice.
 */
public final class IdMint {
  private static final long VARIANT = 0x8000_0000_0000_0000L;
  private static final long MARK_MASK = 0xffff;

  private final SplittableRandom random;
  private int counter;

  public IdMint() {
    this(Host.system().randomSeed());
  }

  public IdMint(long seed) {
    random = new SplittableRandom(seed);
  }

  /** An id for something that happened at this instant, in microseconds since the epoch. */
  public UUID next(long micros) {
    counter = (counter + 1) & 0xfff;
    long high = ((micros / 1_000) << 16) | 0x7000 | counter;
    long low = (VARIANT | (random.nextLong() >>> 2)) & ~MARK_MASK;
    return marked(high, low);
  }

  /** An id that bears a tag; for null, any id. */
  public UUID next(long micros, PushTag tag) {
    return tag == null ? next(micros) : tagged(micros / 1_000, tag);
  }

  static UUID tagged(long epochMs, PushTag tag) {
    return marked(
        (epochMs << 16) | 0x7000 | (tag.value() & 0xfff),
        VARIANT | (PushTag.nameIn(tag.value()) << 16));
  }

  /**
   * The mark's last bit is inverted, which distinguishes the id from those of brokers that keep no
   * tags.
   */
  private static UUID marked(long high, long low) {
    return new UUID(high, low | (mark(high, low) ^ 1));
  }

  /** Whether the broker that minted an id would have put a tag into it. */
  public static boolean keepsTags(long high, long low) {
    return (low & MARK_MASK) == (mark(high, low & ~MARK_MASK) ^ 1);
  }

  /** Whether a key may be the id of a message that this broker, or one like it, has stored. */
  public static boolean isMinted(TransactionKey key) {
    return (key.high() & 0xf000) == 0x7000
        && ((key.low() & MARK_MASK) ^ mark(key.high(), key.low() & ~MARK_MASK)) <= 1;
  }

  /** When a minted id was minted. */
  public static long epochMs(TransactionKey key) {
    return key.high() >>> 16;
  }

  private static long mark(long high, long low) {
    // The finalizer of MurmurHash3; any mixing will do.
    long mixed = high * 0x9e37_79b9_7f4a_7c15L ^ low;
    mixed = (mixed ^ (mixed >>> 33)) * 0xff51_afd7_ed55_8ccdL;
    mixed = (mixed ^ (mixed >>> 33)) * 0xc4ce_b9fe_1a85_ec53L;
    return (mixed ^ (mixed >>> 33)) & MARK_MASK;
  }
}
