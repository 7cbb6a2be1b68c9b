package dev.queencell.http.link;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;

/** A read buffer that connections share, so that an idle connection holds none. Thread-safe. */
final class SpareBuffer {
  /** The size of one read. */
  private static final int BYTES = 32 * 1024;

  private final AtomicReference<ByteBuffer> spare = new AtomicReference<>();

  /** An empty buffer: the spare one, or a new one while the spare one is in use. */
  ByteBuffer take() {
    var buffer = spare.getAndSet(null);
    return buffer == null ? ByteBuffer.allocate(BYTES).flip() : buffer;
  }

  void giveBack(ByteBuffer buffer) {
    spare.set(buffer.clear().flip());
  }
}
