package dev.queencell.http.link;

import dev.queencell.http.selector.SelectorThread;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.eclipse.jetty.util.thread.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The base class for both ends of a link: a multiplexed connection between proxy and broker that
 * carries any number of concurrent requests. It begins as an HTTP/1.1 upgrade. Then both sides send
 * frames, each with a length, a {@link Kind}, the number of its request, and content. A request's
 * content is its plain HTTP bytes, so it can be sent over HTTP instead.
 *
 * <p>All frames of one iteration of the selector's event loop go out in one write, and usually
 * arrive in one read. That batching, and skipping the HTTP parser, are the reasons for a link. The
 * client pulls a response chunk by chunk, so a slow reader does not block other responses.
 *
 * <p>Confined to the selector's thread.
 */
abstract class LinkEnd extends AbstractConnection {
  /** The protocol that the upgrade names. */
  static final String PROTOCOL = "queencell-link-1";

  /**
   * The headers that ask for the protocol, and that confirm it. Without the last two, a peer of
   * release 1.0 would use no kind of frame after {@link Kind#ALIVE}.
   */
  static final String UPGRADE_HEADERS =
      "Connection: Upgrade\r\nUpgrade: "
          + PROTOCOL
          + "\r\nQueencell-Link-Last: 1\r\nQueencell-Link-Counts: 1\r\n";

  /** The path of the upgrade request. */
  static final String PATH = "/link";

  /**
   * The frame types of the link protocol between proxy and broker, each with its code on the wire.
   */
  enum Kind {
    /** Head and body of a request, as in HTTP. */
    REQUEST(1),
    /**
     * The client no longer wants the response. One comes nevertheless, {@link #BROKEN} at least.
     * With a byte of content it is a half-close: the request must stop waiting, and its response is
     * still read.
     */
    CANCEL(2),
    /** The client requests the next chunk of a body. */
    MORE(3),
    /** Status, headers, length of the body and its first chunk. */
    RESPONSE(4),
    /** The next chunk of a body. */
    CHUNK(5),
    /** The request was not executed, and must be sent over HTTP. */
    ELSEWHERE(6),
    /** The request has ended without a response. */
    BROKEN(7),
    /** A heartbeat; belongs to no request. */
    ALIVE(8),
    /**
     * The server is shutting down: it completes the open requests and takes no new one. Belongs to
     * no request.
     */
    LAST(9),
    /**
     * A {@link #RESPONSE} preceded by two numbers: the billed messages up to the end of this chunk,
     * and the spooled ones among them.
     */
    COUNTED_RESPONSE(10),
    /** A {@link #CHUNK} preceded by the same two numbers. */
    COUNTED_CHUNK(11),
    /**
     * Flow-control credit for more bytes of {@linkplain #excessBytes large frames}. Belongs to no
     * request: the frame's number is the bytes.
     */
    CREDIT(12);

    private static final List<Kind> ALL = List.of(values());

    final byte code;

    Kind(int code) {
      this.code = (byte) code;
    }

    /** The kind with a code; the codes count from 1 in the order above. */
    static Kind of(byte code) throws IOException {
      if (code < 1 || code > ALL.size()) {
        throw new IOException("a frame of kind %d".formatted(code));
      }
      return ALL.get(code - 1);
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(LinkEnd.class);

  /** The most bytes of a response's body in one frame without flow-control credit. */
  static final int CHUNK_BYTES_MAX = 32 * 1024;

  /** The same with credit. */
  static final int LARGE_CHUNK_BYTES_MAX = 192 * 1024;

  /** The size of a frame's kind and request number. */
  private static final int FRAME_HEADER_BYTES = 1 + Integer.BYTES;

  /** The largest request on a link, head and body together. */
  static final int REQUEST_BYTES_MAX = 256 * 1024;

  private static final int FRAME_BYTES_MAX = REQUEST_BYTES_MAX + FRAME_HEADER_BYTES;
  private static final int BUFFER_BYTES = 32 * 1024;

  /** A write buffer that a burst has grown beyond this is not reused. */
  private static final int BUFFER_BYTES_KEPT = 512 * 1024;

  /** Backpressure: with this many unsent bytes, no further response is copied into the buffer. */
  private static final int FULL_BYTES = 1024 * 1024;

  /** The link is closed when the peer leaves so many bytes unread. */
  private static final int BACKLOG_BYTES_MAX = 16 * 1024 * 1024;

  /** Each end sends heartbeats, since a dead machine closes no connection. */
  private static final long HEARTBEAT_MS = 5_000;

  /** A peer counts as dead after this silence; a paused process may resume before. */
  private static final long SILENCE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  /** After so many reads the selector serves other connections, even if more data waits. */
  private static final int READS_PER_TURN = 8;

  final SelectorThread selector;
  private final Scheduler scheduler;
  private final Callback fillable =
      Callback.from(InvocationType.NON_BLOCKING, this::onFillable, ignored -> broke());
  private final Callback written =
      Callback.from(InvocationType.NON_BLOCKING, this::written, ignored -> broke());
  private ByteBuffer in = ByteBuffer.allocate(BUFFER_BYTES).flip();
  private ByteBuffer out = ByteBuffer.allocate(BUFFER_BYTES);
  private ByteBuffer sending = ByteBuffer.allocate(BUFFER_BYTES);

  /** Tasks to run if {@link #out} is never written; the same for {@link #sending}. */
  private List<Runnable> outLost = new ArrayList<>();

  private List<Runnable> sendingLost = new ArrayList<>();

  /** Tasks that wait for space in {@link #out}. */
  private final Queue<Runnable> waiting = new ArrayDeque<>();

  /**
   * A flush is scheduled, or a write is under way. A stopping server reads this from another
   * thread.
   */
  private volatile boolean flushing;

  private boolean closed;
  private long lastReadNanos = System.nanoTime();
  private long heartbeatNanos = System.nanoTime();

  /**
   * @param selector the thread that serves this connection
   */
  LinkEnd(EndPoint endPoint, Executor executor, SelectorThread selector, Scheduler scheduler) {
    super(endPoint, executor);
    this.selector = selector;
    this.scheduler = scheduler;
  }

  /**
   * Handles a received frame.
   *
   * @param content valid only until this method returns
   * @throws IOException when it breaks the protocol
   */
  abstract void frame(Kind kind, int number, ByteBuffer content) throws IOException;

  /** Called before the frames of one read; the returned task runs after the last of them. */
  Runnable burst() {
    return () -> {};
  }

  /** Called once when the link has closed, for whatever reason. */
  abstract void ended();

  /** The flow-control credit that a frame from the server uses, by the size of its content. */
  static int excessBytes(int contentBytes) {
    return Math.max(0, contentBytes - CHUNK_BYTES_MAX);
  }

  final boolean isClosed() {
    return closed;
  }

  /** Whether a frame may not have reached the socket yet. Any thread may call it. */
  final boolean hasUnwrittenFrames() {
    return flushing;
  }

  /** The bytes of frames that have not reached the socket yet. */
  final int backlogBytes() {
    return out.position() + sending.remaining();
  }

  /** Writes a frame without content. */
  final void writeFrame(Kind kind, int number) {
    writeFrame(kind, number, 0);
  }

  /** Runs a task as soon as the write buffer has space, which usually is at once. */
  final void whenWritable(Runnable task) {
    if (closed || out.position() < FULL_BYTES) {
      task.run();
    } else {
      waiting.add(task);
    }
  }

  /** Begins a frame; the caller puts the content into the returned buffer before the next frame. */
  final ByteBuffer writeFrame(Kind kind, int number, int contentBytes) {
    if (closed) {
      out.clear();
    } else if (out.position() > BACKLOG_BYTES_MAX) {
      LOG.warn("a link's peer is not reading: {} bytes are waiting to be sent", out.position());
      end();
    }
    int needed = Integer.BYTES + FRAME_HEADER_BYTES + contentBytes;
    if (out.remaining() < needed) {
      int capacity = Math.max(out.position() + needed, 2 * out.capacity());
      out = ByteBuffer.allocate(capacity).put(out.flip());
    }
    out.putInt(FRAME_HEADER_BYTES + contentBytes).put(kind.code).putInt(number);
    if (!flushing && !closed) {
      flushing = true;
      selector.later(this::flush);
    }
    return out;
  }

  /** Runs a task if the link ends before the last frame is written. */
  final void ifLost(Runnable onLost) {
    outLost.add(onLost);
  }

  @Override
  public void onOpen() {
    super.onOpen();
    // Heartbeats detect a dead peer sooner than the idle timeout would.
    getEndPoint().setIdleTimeout(0);
    selector.later(this::read);
    scheduler.schedule(() -> selector.later(this::heartbeat), HEARTBEAT_MS, TimeUnit.MILLISECONDS);
  }

  /** Runs a task on the selector's thread after a while. */
  final Scheduler.Task after(long nanos, Runnable task) {
    return scheduler.schedule(() -> selector.later(task), nanos, TimeUnit.NANOSECONDS);
  }

  private void heartbeat() {
    if (closed) {
      return;
    }
    long now = System.nanoTime();
    if (now - heartbeatNanos >= 2 * TimeUnit.MILLISECONDS.toNanos(HEARTBEAT_MS)) {
      // This process was paused itself, so the peer's heartbeats may lie unread in the socket.
      lastReadNanos = now;
    }
    heartbeatNanos = now;
    if (now - lastReadNanos >= SILENCE_NANOS_MAX) {
      LOG.warn("a link's peer timed out");
      end();
      return;
    }
    if (!flushing) {
      writeFrame(Kind.ALIVE, 0);
    }
    scheduler.schedule(() -> selector.later(this::heartbeat), HEARTBEAT_MS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void onFillable() {
    selector.now(this::read);
  }

  /** Closes the socket from any thread, so the peer notices even if the selector has stopped. */
  @Override
  public void close() {
    super.close();
    broke();
  }

  private void read() {
    boolean readable = false;
    try {
      if (readSome()) {
        fillInterested(fillable);
        readable = true;
      }
    } catch (IOException e) {
      LOG.debug("a link broke: {}", e.toString());
    } catch (RuntimeException e) {
      LOG.error("can't process data received over a link", e);
    } finally {
      // Also after an Error: without read interest the link would hang.
      if (!readable) {
        end();
      }
    }
  }

  /** Reads the available frames, up to a bound; false at the end of the stream. */
  private boolean readSome() throws IOException {
    for (int i = 0; i < READS_PER_TURN && !closed; i++) {
      int read = getEndPoint().fill(in);
      if (read < 0) {
        return false;
      }
      if (read == 0) {
        break;
      }
      lastReadNanos = System.nanoTime();
      boolean tookAll = BufferUtil.space(in) > 0;
      var endOfBurst = burst();
      try {
        takeFrames();
      } finally {
        endOfBurst.run();
      }
      if (tookAll) {
        break;
      }
    }
    return !closed;
  }

  private void takeFrames() throws IOException {
    while (in.remaining() >= Integer.BYTES && !closed) {
      int length = in.getInt(in.position());
      if (length < FRAME_HEADER_BYTES || length > FRAME_BYTES_MAX) {
        throw new IOException("a frame of %d bytes".formatted(length));
      }
      if (in.remaining() < Integer.BYTES + length) {
        makeSpace(Integer.BYTES + length);
        return;
      }
      int end = in.position() + Integer.BYTES + length;
      int limit = in.limit();
      in.position(in.position() + Integer.BYTES).limit(end);
      var kind = Kind.of(in.get());
      int number = in.getInt();
      if (kind != Kind.ALIVE) {
        frame(kind, number, in);
      }
      in.limit(limit).position(end);
    }
    BufferUtil.compact(in);
  }

  /** Makes space in the read buffer for a frame that has arrived in part. */
  private void makeSpace(int bytes) {
    if (in.capacity() < bytes) {
      in = ByteBuffer.allocate(bytes + BUFFER_BYTES).put(in).flip();
    } else {
      BufferUtil.compact(in);
    }
  }

  private void flush() {
    if (closed || out.position() == 0) {
      flushing = false;
      return;
    }
    var next = out.flip();
    out = sending.capacity() > BUFFER_BYTES_KEPT ? ByteBuffer.allocate(BUFFER_BYTES) : sending;
    out.clear();
    sending = next;
    var lost = outLost;
    outLost = sendingLost;
    sendingLost = lost;
    getEndPoint().write(written, sending);
  }

  private void broke() {
    selector.later(this::end);
  }

  private void end() {
    if (closed) {
      return;
    }
    closed = true;
    flushing = false;
    super.close();
    var lost = new ArrayList<>(sendingLost);
    lost.addAll(outLost);
    lost.addAll(waiting);
    sendingLost.clear();
    outLost.clear();
    waiting.clear();
    lost.forEach(LinkEnd::safely);
    ended();
  }

  /** Runs a task whose failure must not stop the others. */
  static void safely(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      LOG.error("a link's close callback failed", e);
    }
  }

  /** Completes a write; usually called before the write itself returns. */
  private void written() {
    sendingLost.clear();
    while (!closed && !waiting.isEmpty() && out.position() < FULL_BYTES) {
      waiting.poll().run();
    }
    if (out.position() == 0) {
      flushing = false;
    } else {
      selector.later(this::flush);
    }
  }
}
