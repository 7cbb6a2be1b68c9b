package dev.queencell.enginebench;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.Slice;
import dev.queencell.loader.payload.Filler;
import dev.queencell.loader.payload.PayloadWriter;
import dev.queencell.loader.payload.Stamp;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Makes the messages of pushes. Payloads are written once and used in turn. Each transaction id is
 * a new UUID of version 7, as a client library sends it. Its timestamp is the time at which the
 * message was due, so a consumer can tell the latency without a record of what is in flight. Not
 * thread-safe.
 */
final class Messages {
  private static final int PAYLOAD_BYTES = 256;

  /** So many that no segment holds a payload twice, which would flatter the compression. */
  private static final int PAYLOADS = 65_536;

  private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] ID_FORM =
      "00000000-0000-7000-8000-000000000000".getBytes(StandardCharsets.US_ASCII);

  /** What fills a payload behind the loader's stamp. */
  enum Payload {
    CONSTANT,
    TEXT
  }

  private final Slice[] payloads = new Slice[PAYLOADS];
  private final SplittableRandom random = new SplittableRandom();
  private int nextPayload;

  Messages(Payload kind) {
    var filler = kind == Payload.TEXT ? Filler.text(PAYLOAD_BYTES) : Filler.constant(PAYLOAD_BYTES);
    var writer = new PayloadWriter(filler, PAYLOAD_BYTES);
    var stamp = new Stamp();
    for (int i = 0; i < PAYLOADS; i++) {
      stamp.sequence = i;
      stamp.scheduledMicros = i;
      stamp.sentMicros = i;
      payloads[i] = Slice.of(writer.writeWhole(stamp).clone());
    }
  }

  /** The items of one push. */
  List<PushItem> batch(String queue, String partition, int count, long dueMs) {
    var form = ID_FORM.clone();
    writeHex(form, 0, 8, dueMs >>> 16);
    writeHex(form, 9, 4, dueMs);
    var ids = new byte[count * form.length];
    var items = new ArrayList<PushItem>(count);
    for (int at = 0; at < ids.length; at += form.length) {
      long bits = random.nextLong();
      System.arraycopy(form, 0, ids, at, form.length);
      writeHex(ids, at + 15, 3, bits >>> 48);
      writeHex(ids, at + 20, 3, random.nextInt());
      writeHex(ids, at + 24, 12, bits);
      var id = new Slice(ids, at, form.length);
      items.add(new PushItem(queue, partition, id, null, payloads[nextPayload]));
      nextPayload = (nextPayload + 1) % PAYLOADS;
    }
    return items;
  }

  /** When the message with this transaction id was due. */
  static long dueMs(Slice id) {
    var text = id.text();
    return HexFormat.fromHexDigitsToLong(text, 0, 8) << 16 | HexFormat.fromHexDigits(text, 9, 13);
  }

  /** Writes the lowest digits of a number. */
  private static void writeHex(byte[] to, int at, int digits, long number) {
    for (int i = 0; i < digits; i++) {
      to[at + i] = HEX[(int) (number >>> (4 * (digits - 1 - i))) & 15];
    }
  }
}
