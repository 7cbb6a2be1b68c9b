package dev.queencell.broker.storage;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A view of a range of a byte array that nothing modifies. Payloads and ids are passed around as
 * slices of their request body, so that they are copied only once, into the batch of messages that
 * is stored.
 */
public record Slice(byte[] array, int offset, int length) {
  public static Slice of(byte[] bytes) {
    return new Slice(bytes, 0, bytes.length);
  }

  public static Slice utf8(String text) {
    return of(text.getBytes(StandardCharsets.UTF_8));
  }

  public byte[] toBytes() {
    return Arrays.copyOfRange(array, offset, offset + length);
  }

  /** The slice read as UTF-8. */
  public String text() {
    return new String(array, offset, length, StandardCharsets.UTF_8);
  }
}
