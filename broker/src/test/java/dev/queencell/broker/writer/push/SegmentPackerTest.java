package dev.queencell.broker.writer.push;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentCodec;
import java.nio.charset.StandardCharsets;
import java.util.Random;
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

  @Test
  void aLargeSegmentIsPackedIfItsSamplePacks() {
    var noise = new byte[2 << 20];
    new Random(1).nextBytes(noise);
    var text = "frame ".repeat(400_000).getBytes(StandardCharsets.UTF_8);

    try (var codec = new SegmentCodec()) {
      assertEquals(SegmentCodec.RAW, codec.pack(noise).codec());
      assertArrayEquals(text, SegmentCodec.unpack(SegmentCodec.ZSTD, codec.pack(text).bytes()));
    }
  }
}
