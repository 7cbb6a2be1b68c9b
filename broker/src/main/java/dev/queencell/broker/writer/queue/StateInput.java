package dev.queencell.broker.writer.queue;

import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Rows.OpenRow;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Decodes the binary state of a queue that a {@link StateOutput} has written, value by value.
 * Reading past the end throws a runtime exception; there is no checksum.
 */
public final class StateInput {
  private final ByteBuffer in;

  public StateInput(byte[] bytes) {
    in = ByteBuffer.wrap(bytes);
  }

  public long number() {
    long zigzag = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = in.get();
      zigzag |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return (zigzag >>> 1) ^ -(zigzag & 1);
      }
    }
  }

  public boolean hasMore() {
    return in.hasRemaining();
  }

  public int integer() {
    return Math.toIntExact(number());
  }

  public boolean flag() {
    return number() != 0;
  }

  public <T> T optional(Supplier<T> read) {
    return flag() ? read.get() : null;
  }

  public void each(Runnable read) {
    for (int left = length(); left > 0; left--) {
      read.run();
    }
  }

  private int length() {
    return Objects.checkIndex(integer(), in.remaining() + 1); // Each element takes a byte or more.
  }

  public long[] numbers() {
    var values = new long[length()];
    Arrays.setAll(values, _ -> number());
    return values;
  }

  public byte[] bytes() {
    var bytes = new byte[length()];
    in.get(bytes);
    return bytes;
  }

  public UUID id() {
    return new UUID(number(), number());
  }

  public Caller caller() {
    return new Caller(optional(this::text), optional(this::text));
  }

  public String text() {
    return new String(bytes(), StandardCharsets.UTF_8);
  }

  public OpenRow row() {
    return new OpenRow(
        number(), number(), number(), number(), number(), number(), number(), number(), number(),
        flag(), number(), number(), integer(), integer(), number(), integer(), flag(), integer(),
        integer(), flag());
  }
}
