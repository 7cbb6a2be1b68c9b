package dev.queencell.http.tls;

import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.conscrypt.AllocatedBuffer;
import org.conscrypt.BufferAllocator;

/**
 * Lends direct buffers to Conscrypt for the length of one call. Otherwise each connection keeps 16
 * KiB of direct memory until its engine is finalized. No call blocks, so there are at most two
 * buffers per platform thread. Thread-safe.
 */
final class NativeBuffers extends BufferAllocator {
  /** Holds a record, and all that an engine can have buffered for its peer (17 KiB). */
  private static final int BYTES = 18 * 1024;

  private final Queue<Lent> free = new ConcurrentLinkedQueue<>();

  /** A pooled direct buffer, which returns to the pool when it is closed. */
  final class Lent extends AllocatedBuffer implements AutoCloseable {
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(BYTES);

    @Override
    public ByteBuffer nioBuffer() {
      return buffer;
    }

    @Override
    public AllocatedBuffer release() {
      close();
      return this;
    }

    @Override
    public void close() {
      buffer.clear();
      free.add(this);
    }
  }

  Lent take() {
    var lent = free.poll();
    return lent == null ? new Lent() : lent;
  }

  /** Conscrypt fills a buffer only as far as it reaches, so one size serves every call. */
  @Override
  public AllocatedBuffer allocateDirectBuffer(int capacity) {
    return take();
  }

  @Override
  public AllocatedBuffer allocateHeapBuffer(int capacity) {
    return AllocatedBuffer.wrap(ByteBuffer.allocate(capacity));
  }
}
