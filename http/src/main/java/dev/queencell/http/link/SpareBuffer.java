package dev.queencell.http.link;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;

/** One buffer that whoever reads takes in turn, so that idle connections hold none. Thread-safe. */
final class SpareBuffer {
  /** What is read at once, by whichever connection reads. */
  private static final int BYTES = 32 * 1024;

  private final AtomicReference<ByteBuffer> spare = new AtomicReference<>();

  /** An empty buffer: the spare one, or a new one while somebody else has that. */
  ByteBuffer take() {
    var buffer = spare.getAndSet(null);
    return buffer == null ? ByteBuffer.allocate(BYTES).flip() : buffer;
  }

  void giveBack(ByteBuffer buffer) {
    spare.set(buffer.clear().flip());
  }
}
