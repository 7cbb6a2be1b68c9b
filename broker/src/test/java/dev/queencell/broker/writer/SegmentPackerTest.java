package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.store.Segment;
import dev.queencell.broker.store.SegmentCodec;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class SegmentPackerTest {
  @Test
  void segmentsThatSeveralThreadsPackKeepTheirBytesAndTheirOrder() {
    var segments = new Segment[200];
    for (int i = 0; i < segments.length; i++) {
      segments[i] =
          new Segment(i, 1, 0, ("frame " + i).repeat(50 * i + 1).getBytes(StandardCharsets.UTF_8));
    }

    try (var packer = new SegmentPacker(4)) {
      var packed = packer.pack(segments);

      for (int i = 0; i < segments.length; i++) {
        assertArrayEquals(
            segments[i].frames(), SegmentCodec.unpack(packed[i].codec(), packed[i].bytes()));
      }
      assertEquals(SegmentCodec.ZSTD, packed[199].codec());
    }
  }
}
