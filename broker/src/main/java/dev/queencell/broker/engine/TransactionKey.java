package dev.queencell.broker.engine;

import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hashing;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.StoredSize;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The 16-byte key under which a message's transaction id is looked up, for deduplication and
 * acknowledgements: the id itself where it is a canonical UUID (which every minted one is) other
 * than zero, else its xxh3-128.
 */
public record TransactionKey(long high, long low) {
  public static final int BYTES = StoredSize.KEY_BYTES;

  /** A table, since no processor predicts whether the next random digit is a letter. */
  private static final int[] DIGITS =
      IntStream.range(0, 256).map("0123456789abcdef"::indexOf).toArray();

  public static TransactionKey of(UUID id) {
    return new TransactionKey(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  public static TransactionKey of(Slice id) {
    if (id.length() == 36) {
      var uuid = canonicalUuid(id);
      if (uuid != null) {
        return uuid;
      }
    }
    HashValue128 hash = Hashing.xxh3_128().hashBytesTo128Bits(id.array(), id.offset(), id.length());
    return new TransactionKey(hash.getMostSignificantBits(), hash.getLeastSignificantBits());
  }

  /** The key of the frame that the reader stands on. */
  public static TransactionKey of(Frames.Reader frame) {
    return frame.transactionIsId()
        ? new TransactionKey(frame.idHigh(), frame.idLow())
        : of(frame.transactionId());
  }

  private static TransactionKey canonicalUuid(Slice id) {
    var text = id.array();
    int at = id.offset();
    if (text[at + 8] != '-'
        || text[at + 13] != '-'
        || text[at + 18] != '-'
        || text[at + 23] != '-') {
      return null;
    }
    long first = hex(text, at, 8);
    long second = hex(text, at + 9, 4);
    long third = hex(text, at + 14, 4);
    long fourth = hex(text, at + 19, 4);
    long fifth = hex(text, at + 24, 12);
    if ((first | second | third | fourth | fifth) < 0) {
      return null;
    }
    long high = first << 32 | second << 16 | third;
    long low = fourth << 48 | fifth;
    // All zeros mean "no key" where keys are stored.
    return (high | low) == 0 ? null : new TransactionKey(high, low);
  }

  /** The value of up to twelve digits; negative when one is no lower-case hexadecimal digit. */
  private static long hex(byte[] text, int from, int digits) {
    long value = 0;
    for (int i = from; i < from + digits; i++) {
      value = value << 4 | DIGITS[text[i] & 0xff];
    }
    return value;
  }
}
