package dev.queencell.broker.storage;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.UUID;

/**
 * The binary format of one stored message, a <em>frame</em>, with its encoder and decoder. A
 * segment, the row that stores consecutive messages of a partition, is a sequence of frames.
 *
 * <pre>
 * u32  length of the rest of the frame
 * u8   flags: 1 = the transaction id is the message id's text, 2 = trace id, 4 = producer,
 *             8 = delay, 16 = in the segment's first frame: some frame has a delay, 32 = headers,
 *             64 = the payload is an SQS message: its body and attributes
 * 16   message id
 * [u16 length, bytes]  transaction id, unless flag 1
 * [16]                 trace id, with flag 2
 * [u16 length, bytes]  producer, with flag 4
 * [u32]                delay in seconds after the segment's time, with flag 8
 * [u16 length, bytes]  headers as the text of a JSON object, with flag 32
 * rest payload: the JSON text as the client sent it
 * </pre>
 *
 * Big-endian. A segment's frames are in offset order. A frame holds neither its offset nor its
 * time, which are stored with the segment.
 */
public final class Frames {

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle SHORT =
      MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.BIG_ENDIAN);

  private static final int FLAG_TRANSACTION_IS_ID = 1;
  private static final int FLAG_TRACE = 2;
  private static final int FLAG_PRODUCER = 4;
  private static final int FLAG_DELAY = 8;
  private static final int FLAG_SOME_DELAY = 16;
  private static final int FLAG_HEADERS = 32;
  private static final int FLAG_SQS = 64;
  private static final int FLAGS_AT = 4;
  private static final int FIXED_BYTES = 4 + 1 + 16;

  private Frames() {}

  /** A reader positioned on the frame at an index. */
  public static Reader at(byte[] frames, int index) {
    var frame = new Reader(frames);
    frame.skip(index);
    frame.next();
    return frame;
  }

  /** Whether a message of a segment is to be delivered later than its segment. */
  public static boolean someDelayed(byte[] frames) {
    return frames.length > FLAGS_AT && (frames[FLAGS_AT] & FLAG_SOME_DELAY) != 0;
  }

  /**
   * How many bytes a frame takes.
   *
   * @param transactionId null when it is the message id's own text
   * @param traceId null for none
   * @param producer null for none
   * @param delaySeconds 0 for none
   * @param headers null for none
   */
  public static int sizeBytes(
      Slice transactionId,
      UUID traceId,
      Slice producer,
      Slice payload,
      int delaySeconds,
      Slice headers) {
    return FIXED_BYTES
        + (transactionId == null ? 0 : 2 + transactionId.length())
        + (traceId == null ? 0 : 16)
        + (producer == null ? 0 : 2 + producer.length())
        + (delaySeconds > 0 ? 4 : 0)
        + (headers == null ? 0 : 2 + headers.length())
        + payload.length();
  }

  /** Encodes messages as frames, appending them to a growing buffer. Not thread-safe. */
  public static final class Writer {
    private ByteBuffer out;
    private int lastAt;

    public Writer(int capacityBytes) {
      out = ByteBuffer.allocate(capacityBytes);
    }

    /** Adds a frame; {@link Frames#sizeBytes} says which parts may be missing. */
    public void add(
        UUID id,
        Slice transactionId,
        UUID traceId,
        Slice producer,
        Slice payload,
        int delaySeconds,
        Slice headers) {
      int length =
          Frames.sizeBytes(transactionId, traceId, producer, payload, delaySeconds, headers);
      if (length > out.remaining()) {
        out = ByteBuffer.allocate(2 * out.capacity() + length).put(out.flip());
      }
      int flags =
          (transactionId == null ? FLAG_TRANSACTION_IS_ID : 0)
              | (traceId == null ? 0 : FLAG_TRACE)
              | (producer == null ? 0 : FLAG_PRODUCER)
              | (delaySeconds > 0 ? FLAG_DELAY : 0)
              | (headers == null ? 0 : FLAG_HEADERS);
      lastAt = out.position();
      out.putInt(length - 4).put((byte) flags);
      putId(id);
      putText(transactionId);
      putId(traceId);
      putText(producer);
      if (delaySeconds > 0) {
        out.putInt(delaySeconds);
        out.array()[FLAGS_AT] |= FLAG_SOME_DELAY;
      }
      putText(headers);
      out.put(payload.array(), payload.offset(), payload.length());
    }

    /** Marks the frame that was added last as an SQS message. */
    public void markSqs() {
      out.array()[lastAt + FLAGS_AT] |= FLAG_SQS;
    }

    /** The frames so far, in an array of their exact size. */
    public byte[] toBytes() {
      return out.hasRemaining() ? Arrays.copyOf(out.array(), out.position()) : out.array();
    }

    private void putId(UUID id) {
      if (id != null) {
        out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
      }
    }

    private void putText(Slice text) {
      if (text != null) {
        out.putShort((short) text.length()).put(text.array(), text.offset(), text.length());
      }
    }
  }

  /**
   * Iterates over the encoded messages (frames) in a byte array: {@link #next()} advances, and the
   * accessors read the current frame. Slices point into the array, which is shared and never
   * modified. Not thread-safe.
   */
  public static final class Reader {
    private final byte[] frames;
    private int nextAt;
    private int at;
    private int flags;
    private int payloadAt;
    private int transactionAt;
    private int traceAt;
    private int producerAt;
    private int headersAt;
    private int delaySeconds;

    public Reader(byte[] frames) {
      this.frames = frames;
    }

    /** Moves to the next frame; false after the last one. */
    public boolean next() {
      if (nextAt >= frames.length) {
        return false;
      }
      at = nextAt;
      nextAt = at + 4 + (int) INT.get(frames, at);
      flags = frames[at + 4];
      int cursor = at + FIXED_BYTES;
      if ((flags & FLAG_TRANSACTION_IS_ID) == 0) {
        transactionAt = cursor;
        cursor += 2 + shortAt(cursor);
      }
      if ((flags & FLAG_TRACE) != 0) {
        traceAt = cursor;
        cursor += 16;
      }
      if ((flags & FLAG_PRODUCER) != 0) {
        producerAt = cursor;
        cursor += 2 + shortAt(cursor);
      }
      delaySeconds = 0;
      if ((flags & FLAG_DELAY) != 0) {
        delaySeconds = (int) INT.get(frames, cursor);
        cursor += 4;
      }
      if ((flags & FLAG_HEADERS) != 0) {
        headersAt = cursor;
        cursor += 2 + shortAt(cursor);
      }
      payloadAt = cursor;
      return true;
    }

    /** Moves over {@code frameCount} frames without reading them; the next call of next() reads. */
    public void skip(int frameCount) {
      for (int i = 0; i < frameCount; i++) {
        nextAt += 4 + (int) INT.get(frames, nextAt);
      }
    }

    /** Moves over one frame like {@link #skip}; returns its size in bytes. */
    public int skipOne() {
      int bytes = 4 + (int) INT.get(frames, nextAt);
      nextAt += bytes;
      return bytes;
    }

    /** The size of the frame. */
    public int sizeBytes() {
      return nextAt - at;
    }

    /** A copy of the frame as the only one of a segment. */
    public byte[] alone() {
      var copy = Arrays.copyOfRange(frames, at, nextAt);
      copy[FLAGS_AT] =
          (byte) (delaySeconds > 0 ? flags | FLAG_SOME_DELAY : flags & ~FLAG_SOME_DELAY);
      return copy;
    }

    public long idHigh() {
      return (long) LONG.get(frames, at + 5);
    }

    public long idLow() {
      return (long) LONG.get(frames, at + 13);
    }

    public UUID id() {
      return new UUID(idHigh(), idLow());
    }

    /** True when the transaction id is the text of the message id, and not stored. */
    public boolean transactionIsId() {
      return (flags & FLAG_TRANSACTION_IS_ID) != 0;
    }

    /** The transaction id as UTF-8. */
    public Slice transactionId() {
      return transactionIsId()
          ? Slice.of(id().toString().getBytes(StandardCharsets.ISO_8859_1))
          : new Slice(frames, transactionAt + 2, shortAt(transactionAt));
    }

    /** The trace id, or null. */
    public UUID traceId() {
      return (flags & FLAG_TRACE) == 0
          ? null
          : new UUID((long) LONG.get(frames, traceAt), (long) LONG.get(frames, traceAt + 8));
    }

    /** The producer as UTF-8, or null. */
    public Slice producer() {
      return (flags & FLAG_PRODUCER) == 0
          ? null
          : new Slice(frames, producerAt + 2, shortAt(producerAt));
    }

    /** Whether the payload is an SQS message, and not the JSON of a native push. */
    public boolean isSqs() {
      return (flags & FLAG_SQS) != 0;
    }

    /** The message's own delay, counted from the segment's time; 0 for none. */
    public int delaySeconds() {
      return delaySeconds;
    }

    /** The headers as they are stored, encrypted if the payload is; null for none. */
    public Slice headers() {
      return (flags & FLAG_HEADERS) == 0
          ? null
          : new Slice(frames, headersAt + 2, shortAt(headersAt));
    }

    public Slice payload() {
      return new Slice(frames, payloadAt, nextAt - payloadAt);
    }

    /**
     * The backing array; with {@link #payloadOffset()} it gives the payload without an allocation.
     */
    public byte[] array() {
      return frames;
    }

    public int payloadOffset() {
      return payloadAt;
    }

    public int payloadLength() {
      return nextAt - payloadAt;
    }

    private int shortAt(int index) {
      return (short) SHORT.get(frames, index) & 0xffff;
    }
  }
}
