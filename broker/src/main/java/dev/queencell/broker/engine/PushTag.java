package dev.queencell.broker.engine;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.HttpProblem.Done;
import java.util.UUID;

/**
 * An idempotency tag for one message of a push, SQS send or transaction, derived from the id (the
 * <em>name</em>) that the proxy gave the request and from the message's index. Every attempt gives
 * a message the same tag, so a retry can find what was stored. The tag replaces the counter and
 * random bits of the message id, and so costs no stored byte.
 *
 * @param value 46 bits of the name, followed by 12 bits to which the message's index is added
 * @param namedAtMs the time in the name, by the proxy's clock
 * @param repeat the same object for all messages of one retry; null in a first attempt
 */
public record PushTag(long value, long namedAtMs, Object repeat) {
  private static final int INDEX_BITS = 12;
  private static final long MASK = (1L << 58) - 1;

  /** The tag of an attempt's first message. */
  public static PushTag of(UUID name, boolean again) {
    return new PushTag(
        (name.getLeastSignificantBits() << INDEX_BITS) & MASK,
        name.getMostSignificantBits() >>> 16,
        again ? new Object() : null);
  }

  /** The tag of the message that comes so many places later. */
  public PushTag plus(int places) {
    return new PushTag((value + places) & MASK, namedAtMs, repeat);
  }

  public static boolean isRepeat(PushTag tag) {
    return tag != null && tag.repeat != null;
  }

  /** An id that follows from the name alone, so that all brokers agree on it. */
  public UUID agreedId() {
    return IdMint.tagged(namedAtMs, this);
  }

  /** The bits of a message id in which a tag stands. */
  public static long valueIn(long idHigh, long idLow) {
    return ((idLow >>> 16 << INDEX_BITS) | (idHigh & 0xfff)) & MASK;
  }

  public static long valueIn(UUID id) {
    return valueIn(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  /** The part of a tag that up to 4,096 messages of a push share. */
  public static long nameIn(long value) {
    return value >>> INDEX_BITS;
  }

  /** Whether an earlier attempt of this item's push has stored the message with this id. */
  public static boolean isOwn(PushItem item, UUID id) {
    return isRepeat(item.tag()) && valueIn(id) == item.tag().value;
  }

  /** The refusal of a retry whose first attempt may have been stored; retrying won't help. */
  public static HttpProblem inDoubt() {
    return HttpProblem.unavailable(
        "the first attempt may have been stored, and the broker can't tell",
        "in_doubt",
        Done.UNKNOWN);
  }
}
