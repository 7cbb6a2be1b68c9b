package dev.queencell.http.link;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.http.link.LinkEnd.Kind;
import dev.queencell.http.selector.SelectorThread;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Listener;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AfterProperty;
import net.jqwik.api.lifecycle.BeforeProperty;
import org.eclipse.jetty.io.ByteArrayEndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;

/** Tests that one end of a link reads the frames of the other, however the network splits them. */
class LinkFramesTest {
  /** The size of a frame's kind and request number, which its length includes. */
  private static final int HEADER_BYTES = 5;

  private static final int LENGTH_MAX = HEADER_BYTES + LinkEnd.REQUEST_BYTES_MAX;

  private HttpServer server;
  private SelectorThread selector;

  record Frame(Kind kind, int number, ByteBuffer content) {}

  /** The start of a frame, which may break the protocol. */
  record Header(int length, int code) {}

  @BeforeProperty
  void startSelector() {
    var client = new AsyncClient(true);
    var async = new HttpServer.Async(null, null, client);
    server = HttpServer.start(Listener.on("127.0.0.1", 0), 1_000, _ -> {}, async);
    selector = client.selectorClient(null).selector;
  }

  @AfterProperty
  void stopSelector() {
    server.close();
  }

  @Property(tries = 150)
  void allFramesButHeartbeatsArriveWholeAndInOrder(
      @ForAll("frames") List<Frame> frames, @ForAll("reads") List<Integer> reads) {
    var reader = read(written(frames), reads);

    assertEquals(withoutHeartbeats(frames), reader.frames);
    assertFalse(reader.isClosed());
  }

  @Property(tries = 100)
  void aFrameThatLacksItsEndIsNotDelivered(
      @ForAll("frames") List<Frame> frames,
      @ForAll("reads") List<Integer> reads,
      @ForAll int cutAt) {
    var wire = written(frames);
    int lastBytes = Integer.BYTES + HEADER_BYTES + frames.getLast().content.remaining();
    var reader = read(wire.limit(wire.limit() - 1 - Math.floorMod(cutAt, lastBytes)), reads);

    assertEquals(withoutHeartbeats(frames.subList(0, frames.size() - 1)), reader.frames);
    assertFalse(reader.isClosed());
  }

  @Property(tries = 100)
  void aWrongLengthOrKindEndsTheLinkAfterTheFramesBeforeIt(
      @ForAll("frames") List<Frame> frames,
      @ForAll("reads") List<Integer> reads,
      @ForAll("wrongHeaders") Header wrong) {
    var valid = written(frames);
    var wire = ByteBuffer.allocate(2 * valid.remaining() + Integer.BYTES + HEADER_BYTES);
    wire.put(valid.duplicate()).putInt(wrong.length).put((byte) wrong.code).putInt(1).put(valid);
    var reader = read(wire.flip(), reads);

    assertEquals(withoutHeartbeats(frames), reader.frames);
    assertTrue(reader.isClosed());
    assertEquals(1, reader.ends);
  }

  @Provide
  Arbitrary<List<Frame>> frames() {
    var sizes =
        Arbitraries.oneOf(
            Arbitraries.integers().between(0, 64),
            Arbitraries.integers().between(0, LinkEnd.CHUNK_BYTES_MAX),
            Arbitraries.integers().between(0, LinkEnd.REQUEST_BYTES_MAX));
    return Combinators.combine(Arbitraries.of(Kind.class), Arbitraries.integers(), sizes)
        .as((kind, number, size) -> new Frame(kind, number, content(number, size)))
        .list()
        .ofMinSize(1)
        .ofMaxSize(6);
  }

  /** The most bytes that each read finds; the list repeats. */
  @Provide
  Arbitrary<List<Integer>> reads() {
    return Arbitraries.oneOf(
            Arbitraries.integers().between(1, 12), Arbitraries.integers().between(1, 100_000))
        .list()
        .ofMinSize(1)
        .ofMaxSize(8);
  }

  @Provide
  Arbitrary<Header> wrongHeaders() {
    var lengths =
        Arbitraries.oneOf(
            Arbitraries.integers().lessOrEqual(HEADER_BYTES - 1),
            Arbitraries.integers().greaterOrEqual(LENGTH_MAX + 1));
    var codes = Arbitraries.integers().between(Kind.values().length + 1, 256);
    return Arbitraries.oneOf(
        lengths.map(length -> new Header(length, Kind.REQUEST.code)),
        codes.map(code -> new Header(HEADER_BYTES, code)));
  }

  private static ByteBuffer content(int seed, int size) {
    var bytes = new byte[size];
    new Random(seed).nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  private static List<Frame> withoutHeartbeats(List<Frame> frames) {
    return frames.stream().filter(frame -> frame.kind != Kind.ALIVE).toList();
  }

  private ByteBuffer written(List<Frame> frames) {
    var socket = new ByteArrayEndPoint(new byte[0], frames.size() * (Integer.BYTES + LENGTH_MAX));
    var writer = new End(socket);
    inTurn(() -> {
      for (var frame : frames) {
        var content = frame.content.duplicate();
        writer.writeFrame(frame.kind, frame.number, content.remaining()).put(content);
      }
    });
    while (writer.hasUnwrittenFrames()) {
      inTurn(() -> {});
    }
    return socket.takeOutput();
  }

  private End read(ByteBuffer wire, List<Integer> reads) {
    var reader =
        new End(
            new ByteArrayEndPoint() {
              private int count;

              @Override
              public int fill(ByteBuffer into) {
                int size = Math.min(wire.remaining(), reads.get(count++ % reads.size()));
                int filled = BufferUtil.append(into, wire.slice(wire.position(), size));
                wire.position(wire.position() + filled);
                return filled;
              }

              @Override
              public void fillInterested(Callback ignored) {
                // The loop below takes the place of the selector's notices.
              }
            });
    inTurn(() -> {
      while (wire.hasRemaining() && !reader.isClosed()) {
        int before = wire.position();
        reader.onFillable();
        assertTrue(wire.position() > before, "the read buffer has space");
      }
    });
    return reader;
  }

  private void inTurn(Runnable task) {
    CompletableFuture.runAsync(task, selector::later).orTimeout(60, TimeUnit.SECONDS).join();
  }

  /** An end of a link that records what it receives. */
  private final class End extends LinkEnd {
    final List<Frame> frames = new ArrayList<>();
    int ends;

    End(ByteArrayEndPoint socket) {
      super(socket, Runnable::run, LinkFramesTest.this.selector, null);
    }

    @Override
    void frame(Kind kind, int number, ByteBuffer content) {
      frames.add(new Frame(kind, number, BufferUtil.copy(content)));
    }

    @Override
    void ended() {
      ends++;
    }
  }
}
