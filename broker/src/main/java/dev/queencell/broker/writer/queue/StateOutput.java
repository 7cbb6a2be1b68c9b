package dev.queencell.broker.writer.queue;

import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Rows.OpenRow;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Encodes a queue's saved state as bytes, with zigzag varints; {@link StateInput} reads the values
 * in the same order. It uses no reflection, since the first requests after a start wait for the
 * decoding.
 */
public final class StateOutput {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  public StateOutput number(long value) {
    long rest = (value << 1) ^ (value >> 63); // Zigzag: 0, -1, 1, -2 become 0, 1, 2, 3.
    for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
      out.write((int) rest | 0x80);
    }
    out.write((int) rest);
    return this;
  }

  public StateOutput flag(boolean value) {
    return number(value ? 1 : 0);
  }

  public <T> StateOutput optional(T value, Consumer<T> write) {
    flag(value != null);
    if (value != null) {
      write.accept(value);
    }
    return this;
  }

  public <T> StateOutput each(Collection<T> values, Consumer<T> write) {
    number(values.size());
    values.forEach(write);
    return this;
  }

  public StateOutput numbers(long[] values) {
    number(values.length);
    Arrays.stream(values).forEach(this::number);
    return this;
  }

  public StateOutput bytes(byte[] value) {
    number(value.length);
    out.writeBytes(value);
    return this;
  }

  public StateOutput id(UUID id) {
    return number(id.getMostSignificantBits()).number(id.getLeastSignificantBits());
  }

  public StateOutput caller(Caller caller) {
    return optional(caller.origin(), this::text).optional(caller.userAgent(), this::text);
  }

  public void text(String text) {
    bytes(text.getBytes(StandardCharsets.UTF_8));
  }

  public StateOutput row(OpenRow row) { // The order is a stored format.
    return number(row.partitionId())
        .number(row.groupId())
        .number(row.offset())
        .number(row.keyHigh())
        .number(row.keyLow())
        .number(row.createdAtMicros())
        .number(row.openedAtMicros())
        .number(row.leaseHigh())
        .number(row.leaseLow())
        .flag(row.leased())
        .number(row.leasedAtMicros())
        .number(row.dueAtMicros())
        .number(row.deliveries())
        .number(row.failures())
        .number(row.firstDeliveredMicros())
        .number(row.copyBytes())
        .flag(row.deferred())
        .number(row.unanswered())
        .number(row.leaseSize())
        .flag(row.alone());
  }

  public byte[] toBytes() {
    return out.toByteArray();
  }
}
