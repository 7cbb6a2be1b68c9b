package dev.queencell.broker.writer.push;

import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentCodec;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Compresses the segments of a commit. Only the writer thread calls this; a large commit is
 * compressed on several processors in parallel.
 */
public final class SegmentPacker implements AutoCloseable {
  /** Fewer bytes are compressed in less time than it takes to wake another thread. */
  private static final long BYTES_PER_THREAD = 128 * 1024;

  private static final int THREADS_MAX = 8;

  private final List<SegmentCodec> codecs; // One for each thread.

  public SegmentPacker(int processors) {
    codecs = Stream.generate(SegmentCodec::new).limit(Math.min(processors, THREADS_MAX)).toList();
  }

  public SegmentCodec.Packed[] pack(Segment[] segments) {
    long bytes = 0;
    for (var segment : segments) {
      bytes += segment.frames().length;
    }
    var packed = new SegmentCodec.Packed[segments.length];
    var nextUnclaimed = new AtomicInteger();
    Consumer<SegmentCodec> packing =
        codec -> {
          for (int i = nextUnclaimed.getAndIncrement();
              i < packed.length;
              i = nextUnclaimed.getAndIncrement()) {
            packed[i] = codec.pack(segments[i].frames());
          }
        };
    int threads = Math.clamp(Math.min(bytes / BYTES_PER_THREAD, segments.length), 1, codecs.size());
    if (threads == 1) {
      packing.accept(codecs.getFirst());
    } else {
      codecs.subList(0, threads).parallelStream().forEach(packing);
    }
    return packed;
  }

  @Override
  public void close() {
    codecs.forEach(SegmentCodec::close);
  }
}
