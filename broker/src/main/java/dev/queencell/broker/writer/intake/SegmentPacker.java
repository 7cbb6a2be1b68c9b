package dev.queencell.broker.writer.intake;

import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentCodec;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Packs the segments of a commit. Other processors share a large commit with the writer's thread,
 * which alone calls this.
 */
public final class SegmentPacker implements AutoCloseable {
  /** Less is packed sooner than another thread is woken. */
  private static final long BYTES_PER_THREAD = 128 * 1024;

  private static final int THREADS_MAX = 8;

  private final List<SegmentCodec> codecs;

  public SegmentPacker(int processors) {
    codecs = Stream.generate(SegmentCodec::new).limit(Math.min(processors, THREADS_MAX)).toList();
  }

  /** The stored form of each segment, in their order. */
  public SegmentCodec.Packed[] pack(Segment[] segments) {
    long bytes = 0;
    for (var segment : segments) {
      bytes += segment.frames().length;
    }
    var packed = new SegmentCodec.Packed[segments.length];
    var next = new AtomicInteger();
    Consumer<SegmentCodec> packing =
        codec -> {
          for (int i = next.getAndIncrement(); i < packed.length; i = next.getAndIncrement()) {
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
