package dev.queencell.http.selector;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.IntStream;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.RetainableByteBuffer;

/**
 * A pool for the buffers that every request takes: one to read into, one for the answer's head. A
 * request holds its read buffer until it is answered, and Jetty's pool searches through all buffers
 * that are held. A stack needs no search, and hands out the buffer that is still in the CPU's
 * cache. Buffers of other sizes come from Jetty's pool.
 *
 * <p>Thread-safe.
 */
final class StackedBuffers extends ByteBufferPool.Wrapper {
  /** The idle buffers of one size take at most this part of the heap. */
  private static final int HEAP_SHARE = 16;

  private final SameSize[] stacks;

  StackedBuffers(ByteBufferPool others, int... sizesBytes) {
    super(others);
    stacks = IntStream.of(sizesBytes).distinct().mapToObj(SameSize::new).toArray(SameSize[]::new);
  }

  @Override
  public RetainableByteBuffer.Mutable acquire(int size, boolean direct) {
    for (var stack : stacks) {
      if (!direct && size == stack.bytes) {
        var idle = stack.take();
        var buffer = (idle == null ? ByteBuffer.allocate(size) : idle).clear().flip();
        return RetainableByteBuffer.wrap(buffer, () -> stack.giveBack(buffer));
      }
    }
    return super.acquire(size, direct);
  }

  private static final class SameSize {
    private final int bytes;
    private final long idleMax;
    private final Deque<ByteBuffer> idle = new ArrayDeque<>();

    SameSize(int bytes) {
      this.bytes = bytes;
      this.idleMax = Runtime.getRuntime().maxMemory() / HEAP_SHARE / bytes;
    }

    synchronized ByteBuffer take() {
      return idle.pollLast();
    }

    synchronized void giveBack(ByteBuffer buffer) {
      if (idle.size() < idleMax) {
        idle.addLast(buffer);
      }
    }
  }
}
