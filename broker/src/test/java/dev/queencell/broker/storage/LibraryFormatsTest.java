package dev.queencell.broker.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.TransactionKey;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.roaringbitmap.longlong.Roaring64NavigableMap;

/** Stored bytes whose format a library defines, as the jar of release 2.0 wrote them. */
class LibraryFormatsTest {
  @Test
  void aSegmentThatZstd157CompressedIsUnpacked() {
    var stored =
        """
        KLUv/WDKBuUHABINIRygJ+k/9v+Lbsf+k7jcLP7f1eTeSaaUAIu7KnUCidHi8u3MTteXVvQUdgg554gz5qekIb2x
        Q9ZWNuQfnWqzGzf7RrNZX6y5TCEnIXK/hEha8dg37bXZViFxnNfrZJudcWX+lP8S0V+L3hJjABQWCoFhGIhDQXFg
        gDAwAsYwEAcCRDESAnSoEYBe7/8GkDOStgERrBDAlXDJsf04pmH7mH3ob178e6U2bB+ZV/MwT26Phbs3zqUt5GrV
        ktMqzJOeGlKjekNsmywqFsRUkBNp7aXwFPQgh6egB0rTQtm/+3ERhaT0JXOZAYtEaVACk5/jIf7B8xwVjwWAqg==
        """;
    var unpacked = SegmentCodec.unpack(SegmentCodec.ZSTD, Base64.getMimeDecoder().decode(stored));
    assertEquals(
        IntStream.range(0, 60)
            .mapToObj(i -> "{\"order\":%d,\"customer\":\"Zoë %d\"}".formatted(i * i, i % 7))
            .collect(joining()),
        new String(unpacked, UTF_8));
  }

  /** XXH3 has a path of its own for each of these lengths. */
  @ParameterizedTest
  @CsvSource({
    "1, 977f2bc6e5a768a0f445b65c72ed012b",
    "4, 936756f9536453fe31a53599544a9479",
    "9, 5d19a60a68e914542dd7b2789a2a6fff",
    "17, 97f178d8ac00ecbe008d1dc0fbafbcf9",
    "36, e801fdf5cfb285c78da77f3d2ec10b91",
    "129, a3dfedc20ca326ceb03e465846bbb7d3",
    "241, 2b7d9e615de32924eddd076e8f3f2981",
    "1100, 8b160f9c9546acfb04fae8316b896aef"
  })
  void aTransactionIdHasTheKeyThatHash4j031GaveIt(int length, String stored) {
    var id = "order-42/".repeat(200).substring(0, length);
    var key = TransactionKey.of(Slice.of(id.getBytes(UTF_8)));
    assertEquals(stored, "%016x%016x".formatted(key.high(), key.low()));
  }

  /** The library has two formats for this class, and a static field picks one. */
  @Test
  void deferredOffsetsThatRoaringBitmap16WroteAreRead() throws IOException {
    var stored =
        "0000000002000000003b3003000c00000100010000000300bff20400df9325000000290000002b000000310000"
            + "000300050070110100400dbff201000000df93000000013a30000001000000052a00001000000000f2";
    var offsets = new Roaring64NavigableMap(false, false);
    offsets.deserialize(
        new DataInputStream(new ByteArrayInputStream(HexFormat.of().parseHex(stored))));
    var single = LongStream.of(3, 5, 70_000, 5_000_000_000L);
    assertArrayEquals(
        LongStream.concat(single, LongStream.range(200_000, 300_000)).sorted().toArray(),
        offsets.toArray());
  }
}
