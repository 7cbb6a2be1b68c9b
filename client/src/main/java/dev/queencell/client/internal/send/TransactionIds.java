package dev.queencell.client.internal.send;

import dev.queencell.client.internal.json.JsonBytes;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * Generates the transaction ids (deduplication keys) for the messages of one push. They are UUIDv7
 * (RFC 9562), because the broker rules out old duplicates by the time in the id. The last 48 bits
 * count up from a random number. Not thread-safe.
 */
public final class TransactionIds {
  private static final int COUNTER_START = 24;

  private final byte[] text;

  public TransactionIds() {
    var random = UUID.randomUUID();
    long high =
        (System.currentTimeMillis() << 16) | 0x7000 | (random.getMostSignificantBits() & 0xfff);
    text = JsonBytes.ascii(new UUID(high, random.getLeastSignificantBits()).toString());
  }

  /** Counts in the text itself, which costs a fraction of printing a UUID. */
  public String next() {
    int at = text.length - 1;
    while (at >= COUNTER_START && text[at] == 'f') {
      text[at--] = '0';
    }
    if (at >= COUNTER_START) {
      text[at] = (byte) (text[at] == '9' ? 'a' : text[at] + 1);
    }
    return new String(text, StandardCharsets.ISO_8859_1);
  }
}
