package dev.queencell.broker.api.json;

import dev.queencell.api.json.JsonGrammar;
import dev.queencell.broker.storage.Slice;
import dev.queencell.http.selector.MessageCount;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.UUID;

/**
 * Writes JSON directly into a growing byte array. It builds no tree or intermediate text, so a
 * response with a thousand messages costs one array. Not thread-safe.
 */
public final class JsonOut {
  /** What a Java array can hold at most, on every virtual machine. */
  private static final int CAPACITY_MAX = Integer.MAX_VALUE - 8;

  private static final byte[] NULL = ascii("null");
  private static final byte[] TRUE = ascii("true");
  private static final byte[] FALSE = ascii("false");
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  private static final long ONES = 0x0101010101010101L;
  private static final long MICROS_PER_SECOND = 1_000_000;
  private static final int MARKS_AT_FIRST = 16;
  public static final int UUID_CHARS = 36;

  private byte[] buffer;
  private int size;

  /** The offsets that {@link #mark} has recorded; null before the first. */
  private int[] marks;

  private int markCount;

  public JsonOut(int capacityBytes) {
    buffer = new byte[Math.max(capacityBytes, 64)];
  }

  /** Wraps serialised JSON without copying it. */
  public JsonOut(byte[] json) {
    buffer = json;
    size = json.length;
  }

  /** The bytes of a literal, for constants. */
  public static byte[] ascii(String literal) {
    return literal.getBytes(StandardCharsets.ISO_8859_1);
  }

  public byte[] buffer() {
    return buffer;
  }

  public int size() {
    return size;
  }

  public byte[] toBytes() {
    return Arrays.copyOf(buffer, size);
  }

  public void clear() {
    size = 0;
    markCount = 0;
  }

  /** Records that a delivered message begins here. */
  public JsonOut mark() {
    if (marks == null) {
      marks = new int[MARKS_AT_FIRST];
    } else if (markCount == marks.length) {
      marks = Arrays.copyOf(marks, 2 * markCount);
    }
    marks[markCount++] = size;
    return this;
  }

  /** The marked messages; null for none. */
  public MessageCount marked() {
    return markCount == 0 ? null : MessageCount.delivered(marks, markCount);
  }

  /** Removes the closing brace of an object, so that more fields can follow. */
  public JsonOut reopen() {
    size--;
    return this;
  }

  public JsonOut raw(byte[] bytes) {
    return raw(bytes, 0, bytes.length);
  }

  public JsonOut raw(byte[] bytes, int offset, int length) {
    reserve(length);
    System.arraycopy(bytes, offset, buffer, size, length);
    size += length;
    return this;
  }

  public JsonOut raw(Slice json) {
    return raw(json.array(), json.offset(), json.length());
  }

  public JsonOut raw(JsonOut other) {
    return raw(other.buffer, 0, other.size);
  }

  /** Appends a copy of bytes that were written to this buffer before. */
  public JsonOut again(int offset, int length) {
    return raw(buffer, offset, length);
  }

  public JsonOut raw(char c) {
    reserve(1);
    buffer[size++] = (byte) c;
    return this;
  }

  /** The comma before an element or a field; nothing before the first one. */
  public JsonOut comma() {
    byte last = buffer[size - 1];
    return last == '[' || last == '{' ? this : raw(',');
  }

  /** Begins a field whose name needs no escapes. */
  public JsonOut field(String name) {
    comma().raw('"').reserve(name.length());
    for (int i = 0; i < name.length(); i++) {
      buffer[size++] = (byte) name.charAt(i);
    }
    return raw('"').raw(':');
  }

  public JsonOut bool(boolean value) {
    return raw(value ? TRUE : FALSE);
  }

  public JsonOut number(long value) {
    if (value < 0 || value > Integer.MAX_VALUE) {
      return raw(ascii(Long.toString(value)));
    }
    int count = 1;
    for (long power = 10; power <= value; power *= 10) {
      count++;
    }
    return digits((int) value, count);
  }

  /** A quoted string; null writes {@code null}. */
  public JsonOut string(String text) {
    return text == null ? raw(NULL) : string(text.getBytes(StandardCharsets.UTF_8));
  }

  /** A quoted string of well-formed UTF-8; null writes {@code null}. */
  public JsonOut string(Slice utf8) {
    return utf8 == null ? raw(NULL) : string(utf8.array(), utf8.offset(), utf8.length());
  }

  /** A quoted UUID; null writes {@code null}. */
  public JsonOut uuid(UUID id) {
    return id == null
        ? raw(NULL)
        : raw('"').uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()).raw('"');
  }

  /** The 36 characters of a UUID, without quotes. */
  public JsonOut uuid(long high, long low) {
    reserve(UUID_CHARS);
    int at = size;
    long second = hex((int) high);
    long third = hex((int) (low >>> 32));
    // Each group is written with eight digits; the next group overwrites the surplus.
    LONG.set(buffer, at, hex((int) (high >>> 32)));
    LONG.set(buffer, at + 9, second);
    LONG.set(buffer, at + 14, second << 32);
    LONG.set(buffer, at + 19, third);
    LONG.set(buffer, at + 24, third << 32);
    LONG.set(buffer, at + 28, hex((int) low));
    buffer[at + 8] = buffer[at + 13] = buffer[at + 18] = buffer[at + 23] = '-';
    size += UUID_CHARS;
    return this;
  }

  /** A quoted UTC time with microseconds. */
  public JsonOut time(long epochMicros) {
    long second = Math.floorDiv(epochMicros, MICROS_PER_SECOND);
    int micros = (int) Math.floorMod(epochMicros, MICROS_PER_SECOND);
    var time = LocalDateTime.ofEpochSecond(second, 0, ZoneOffset.UTC);
    raw('"').digits(time.getYear(), 4).raw('-').digits(time.getMonthValue(), 2).raw('-');
    digits(time.getDayOfMonth(), 2).raw('T').digits(time.getHour(), 2).raw(':');
    digits(time.getMinute(), 2).raw(':').digits(time.getSecond(), 2).raw('.');
    return digits(micros, 6).raw('Z').raw('"');
  }

  private JsonOut string(byte[] utf8) {
    return string(utf8, 0, utf8.length);
  }

  private JsonOut string(byte[] utf8, int offset, int length) {
    raw('"');
    int from = offset;
    int end = offset + length;
    while (true) {
      int special = JsonGrammar.plainText(utf8, from, end);
      raw(utf8, from, special - from);
      if (special == end) {
        return raw('"');
      }
      escape(utf8[special]);
      from = special + 1;
    }
  }

  private void escape(byte b) {
    raw('\\');
    switch (b) {
      case '"', '\\' -> raw((char) b);
      case '\n' -> raw('n');
      case '\r' -> raw('r');
      case '\t' -> raw('t');
      default -> raw('u').digits(b >> 4, 3).raw(Character.forDigit(b & 0xf, 16));
    }
  }

  /** The eight hexadecimal digits of a value, one in each byte. */
  private static long hex(int value) {
    long nibbles = Integer.toUnsignedLong(value);
    nibbles = (nibbles | (nibbles << 16)) & 0x0000ffff0000ffffL;
    nibbles = (nibbles | (nibbles << 8)) & 0x00ff00ff00ff00ffL;
    nibbles = (nibbles | (nibbles << 4)) & 0x0f0f0f0f0f0f0f0fL;
    long letters = ((nibbles + 6 * ONES) >>> 4) & ONES;
    return nibbles + '0' * ONES + letters * ('a' - '0' - 10);
  }

  private JsonOut digits(int value, int count) {
    reserve(count);
    int rest = value;
    for (int i = count - 1; i >= 0; i--) {
      buffer[size + i] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    size += count;
    return this;
  }

  private void reserve(int more) {
    if (more > buffer.length - size) {
      grow((long) size + more);
    }
  }

  private void grow(long needed) {
    if (needed > CAPACITY_MAX) {
      throw new IllegalStateException("a response of more than " + CAPACITY_MAX + " bytes");
    }
    buffer = Arrays.copyOf(buffer, (int) Math.min(CAPACITY_MAX, Math.max(needed, size * 2L)));
  }
}
