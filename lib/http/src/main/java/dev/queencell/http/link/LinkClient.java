package dev.queencell.http.link;

import dev.queencell.http.Headers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.MimeTypes;
import org.eclipse.jetty.http.PreEncodedHttpField;
import org.eclipse.jetty.io.EndPoint;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client side of a link, the multiplexed connection from proxy to broker: it sends requests as
 * length-prefixed frames, and passes each response to the call that awaits it.
 */
final class LinkClient extends LinkEnd implements Transport {
  private static final Logger LOG = LoggerFactory.getLogger(LinkClient.class);

  private static final HttpField JSON =
      new PreEncodedHttpField(HttpHeader.CONTENT_TYPE, MimeTypes.Type.APPLICATION_JSON.asString());

  private static final Headers JSON_ALONE = new Headers(HttpFields.from(JSON));

  /** With more unsent bytes than this the server is not reading, and calls go over HTTP. */
  private static final int REQUESTS_BYTES_MAX = 4 * 1024 * 1024;

  private static final int USUAL_FIELDS = 4;
  private static final long LEFT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * The flow-control window, which bounds the memory of large chunks: the server's unused credit
   * plus the bytes that the selector's clients have yet to read. Beyond it responses come in small
   * chunks.
   */
  static final int CREDIT_BYTES = 1024 * 1024;

  private final SelectorClient selectorClient;

  /** The flow-control credit that the server has not used yet. */
  private long creditBytes;

  private final Map<Integer, Call> calls = new HashMap<>();
  private final RequestBytes head = new RequestBytes();
  private int lastNumber;

  /** The server has announced its shutdown. */
  private boolean leaving;

  private long leavingSinceNanos;

  LinkClient(EndPoint endPoint, Executor executor, SelectorClient selectorClient) {
    super(endPoint, executor, selectorClient.selector, selectorClient.scheduler());
    this.selectorClient = selectorClient;
  }

  /** True when the server is shutting down, and would refuse a call over HTTP too. */
  boolean isLeaving() {
    return leaving;
  }

  /** True for a moment after the announcement, in which no successor can listen yet. */
  boolean hasJustLeft() {
    return leaving && System.nanoTime() - leavingSinceNanos < LEFT_NANOS;
  }

  /** Sends a call over this link; false when the link is closed or full, or the call too large. */
  boolean begin(Call call) {
    int bytes = call.head(head).length() + call.body().length;
    if (isClosed() || bytes > REQUEST_BYTES_MAX || backlogBytes() > REQUESTS_BYTES_MAX) {
      return false;
    }
    int number = ++lastNumber;
    call.sentOver(this, number);
    calls.put(number, call);
    grantCredit();
    var frame = writeFrame(Kind.REQUEST, number, bytes);
    head.putInto(frame);
    frame.put(call.body());
    if (call.halfClosed) {
      halfClose(call);
    }
    return true;
  }

  /**
   * Renews the server's flow-control credit. Only along with another frame, so that it costs no
   * write.
   */
  private void grantCredit() {
    long free = CREDIT_BYTES - creditBytes - selector.unwrittenBytes();
    if (free >= LARGE_CHUNK_BYTES_MAX) {
      int given = (int) Math.min(free, CREDIT_BYTES);
      creditBytes += given;
      writeFrame(Kind.CREDIT, given);
    }
  }

  private void requestMore(Call call) {
    grantCredit();
    writeFrame(Kind.MORE, call.number);
  }

  @Override
  public void halfClose(Call call) {
    if (calls.containsKey(call.number)) {
      writeFrame(Kind.CANCEL, call.number, 1).put((byte) 1);
    }
  }

  @Override
  public boolean isReused() {
    return true;
  }

  @Override
  public void resume(Call call) {
    selector.later(() -> {
      if (calls.containsKey(call.number)) {
        requestMore(call);
      }
    });
  }

  @Override
  public void drop(Call call) {
    if (calls.containsKey(call.number)) {
      writeFrame(Kind.CANCEL, call.number);
      over(call.number);
    }
  }

  /** Removes a call that gets no further frame from this link. */
  private void over(int number) {
    calls.remove(number);
    closeIfDrained();
  }

  private void closeIfDrained() {
    if (leaving && calls.isEmpty()) {
      close();
    }
  }

  @Override
  void frame(Kind kind, int number, ByteBuffer content) throws IOException {
    if (kind == Kind.LAST) {
      leaving = true;
      leavingSinceNanos = System.nanoTime();
      closeIfDrained();
      return;
    }
    creditBytes -= excessBytes(content.remaining());
    var call = calls.get(number);
    if (call == null) {
      // The call was cancelled or has timed out.
      return;
    }
    try {
      switch (kind) {
        case RESPONSE -> {
          begins(call, content);
          take(call, content);
        }
        case CHUNK -> take(call, content);
        case COUNTED_RESPONSE, COUNTED_CHUNK -> {
          int messages = content.getInt();
          int spooled = content.getInt();
          if (kind == Kind.COUNTED_RESPONSE) {
            begins(call, content);
          }
          call.receiver.counted(messages, spooled);
          take(call, content);
        }
        case ELSEWHERE -> {
          over(number);
          selectorClient.sendOverHttp(call);
        }
        case BROKEN -> {
          over(number);
          call.broke(this);
        }
        default -> throw new IOException(kind + " from the link's server");
      }
    } catch (RuntimeException e) {
      LOG.error("a response callback failed", e);
      drop(call);
      call.broke(this);
    }
  }

  private static void begins(Call call, ByteBuffer content) {
    int status = Short.toUnsignedInt(content.getShort());
    int fieldBytes = Short.toUnsignedInt(content.getShort());
    boolean json = content.get() != 0;
    int length = content.getInt();
    boolean isWhole = length == content.remaining() - fieldBytes;
    call.bytesToCome = length;
    if (json && isWhole && fieldBytes == 0) {
      call.begins(status, JSON_ALONE, length);
      return;
    }
    var fields = HttpFields.build(USUAL_FIELDS);
    if (json) {
      fields.add(JSON);
    }
    if (!isWhole) {
      // A receiver that streams the chunks on has to declare their total length.
      fields.add(HttpHeader.CONTENT_LENGTH, length);
    }
    int start = content.arrayOffset() + content.position();
    addFields(fields, content.array(), start, start + fieldBytes);
    content.position(content.position() + fieldBytes);
    call.begins(status, new Headers(fields), length);
  }

  /** Reads the lines {@code name: value} that {@link LinkExchange#responseHeader} has written. */
  private static void addFields(HttpFields.Mutable fields, byte[] bytes, int start, int end) {
    for (int from = start, to; from < end; from = to + "\r\n".length()) {
      to = LinkExchange.indexOf(bytes, from, end, (byte) '\r');
      int colon = LinkExchange.indexOf(bytes, from, to, (byte) ':');
      fields.add(
          LinkExchange.text(bytes, from, colon),
          LinkExchange.text(bytes, colon + ": ".length(), to));
    }
  }

  private void take(Call call, ByteBuffer content) throws IOException {
    call.bytesToCome -= content.remaining();
    if (call.bytesToCome < 0) {
      throw new IOException("the response is longer than its declared length");
    }
    if (content.hasRemaining()) {
      call.receiver.chunk(content);
    }
    if (call.bytesToCome == 0) {
      over(call.number);
      call.ended();
    } else if (call.more()) {
      requestMore(call);
    }
  }

  @Override
  void ended() {
    var broken = new ArrayList<>(calls.values());
    calls.clear();
    broken.forEach(call -> safely(() -> call.broke(this)));
  }
}
