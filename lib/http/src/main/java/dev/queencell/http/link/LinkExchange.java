package dev.queencell.http.link;

import dev.queencell.http.link.LinkEnd.Kind;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.selector.Disconnect;
import dev.queencell.http.selector.MessageCount;
import dev.queencell.platform.HttpProblem;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * A request that arrived over a link, the multiplexed connection from the proxy, and the sending of
 * its response. The request's headers are kept as raw text, and a value is extracted only when it
 * is read.
 */
final class LinkExchange implements AsyncExchange {
  /** Status, length of the header fields, whether the body is JSON, length of the body. */
  static final int RESPONSE_HEAD_BYTES = Short.BYTES + Short.BYTES + 1 + Integer.BYTES;

  private static final int COUNT_BYTES = 2 * Integer.BYTES;
  private static final int NO_CONTENT = 204;
  private static final byte[] NOTHING = new byte[0];

  final LinkServer link;
  private final int number;
  private final String method;
  private final String target;

  /** The header lines, each with its end. */
  private final String fields;

  /** Where each of those lines begins, and where the last one ends. */
  private final int[] lineStarts;

  private byte[] body;
  private String subject;
  private String responseFields = "";

  /** Null when the client has to count the response's messages itself. */
  private MessageCount count;

  // The response, while chunks of it are still to be sent.
  private byte[] response;
  private int responseLength;
  private int sent;
  private Runnable onFailed;
  private Runnable onOver = () -> {};

  // Stall detection: when the client last requested a chunk, and the next check.
  private long chunkNanos;
  private Scheduler.Task nextStallCheck;

  /** A large chunk may take as long as the small ones that it replaces. */
  private int stallsAllowed = 1;

  private boolean over;

  private final Disconnect disconnect = new Disconnect();

  /** The client has cancelled the request. Confined to the selector's thread. */
  private boolean gone;

  private LinkExchange(
      LinkServer link,
      int number,
      String method,
      String target,
      String fields,
      int lines,
      byte[] body) {
    this.link = link;
    this.number = number;
    this.method = method;
    this.target = target;
    this.fields = fields;
    this.body = body;
    lineStarts = new int[lines + 1];
    for (int line = 0; line < lines; line++) {
      lineStarts[line + 1] = fields.indexOf('\n', lineStarts[line]) + 1;
    }
  }

  /** Parses the content of a request frame; null when it is no HTTP request. */
  static LinkExchange read(LinkServer link, int number, ByteBuffer request) {
    var bytes = request.array();
    int at = request.arrayOffset() + request.position();
    int end = request.arrayOffset() + request.limit();
    int afterMethod = indexOf(bytes, at, end, (byte) ' ');
    int afterTarget = afterMethod < 0 ? -1 : indexOf(bytes, afterMethod + 1, end, (byte) ' ');
    int line = afterTarget < 0 ? -1 : indexOf(bytes, afterTarget, end, (byte) '\n');
    int fields = line + 1;
    for (int lines = 0; line >= 0; lines++) {
      int next = indexOf(bytes, line + 1, end, (byte) '\n');
      if (next == line + 2) {
        return new LinkExchange(
            link,
            number,
            text(bytes, at, afterMethod),
            text(bytes, afterMethod + 1, afterTarget),
            text(bytes, fields, line + 1),
            lines,
            Arrays.copyOfRange(bytes, next + 1, end));
      }
      line = next;
    }
    return null;
  }

  @Override
  public void execute(Runnable task) {
    link.selector.later(task);
  }

  @Override
  public void authenticatedAs(String subject) {
    this.subject = subject;
  }

  @Override
  public String subject() {
    return subject;
  }

  @Override
  public String method() {
    return method;
  }

  @Override
  public String path() {
    int end = target.indexOf('?');
    return end < 0 ? target : target.substring(0, end);
  }

  @Override
  public String query() {
    int end = target.indexOf('?');
    return end < 0 ? null : target.substring(end + 1);
  }

  @Override
  public long bodyBytes() {
    return body.length;
  }

  @Override
  public String header(String name) {
    int line = find(name, 0);
    return line < 0 ? null : value(name, line);
  }

  @Override
  public List<String> headerValues(String name) {
    var values = new ArrayList<String>();
    for (int line = find(name, 0); line >= 0; line = find(name, line + 1)) {
      values.add(value(name, line));
    }
    return values;
  }

  @Override
  public boolean repeats(String name) {
    int first = find(name, 0);
    return first >= 0 && find(name, first + 1) >= 0;
  }

  /** The first line of a field, from some line on; -1 for none. */
  private int find(String name, int fromLine) {
    int length = name.length();
    for (int line = fromLine; line < lineStarts.length - 1; line++) {
      int start = lineStarts[line];
      if (start + length < lineStarts[line + 1]
          && fields.charAt(start + length) == ':'
          && fields.regionMatches(true, start, name, 0, length)) {
        return line;
      }
    }
    return -1;
  }

  private String value(String name, int line) {
    return fields.substring(lineStarts[line] + name.length() + 1, lineStarts[line + 1] - 1).strip();
  }

  @Override
  public void readBody(int bytes, Consumer<byte[]> whole, Runnable onBroken) {
    var read = body;
    body = NOTHING;
    whole.accept(read);
  }

  @Override
  public AsyncExchange responseHeader(String name, String value) {
    responseFields += name + ": " + value + "\r\n";
    return this;
  }

  @Override
  public void responseCount(MessageCount stated) {
    count = stated;
  }

  @Override
  public void send(int status, byte[] json, int length, Runnable failed) {
    link.selector.soonest(() -> link.whenWritable(() -> begin(status, json, length, failed)));
  }

  @Override
  public void watchResponse(long stallMsMax, Runnable callback) {
    link.selector.soonest(() -> {
      onOver = callback;
      chunkNanos = System.nanoTime();
      cutIfStalled(TimeUnit.MILLISECONDS.toNanos(stallMsMax));
    });
  }

  private void cutIfStalled(long stallNanosMax) {
    long leftNanos = chunkNanos + stallsAllowed * stallNanosMax - System.nanoTime();
    if (leftNanos <= 0) {
      gone();
    } else if (!over) {
      nextStallCheck = link.after(leftNanos, () -> cutIfStalled(stallNanosMax));
    }
  }

  @Override
  public void send(HttpProblem problem) {
    problem.headers(this::responseHeader);
    refuse(problem.status(), problem.body());
  }

  @Override
  public void sendNothing() {
    send(NO_CONTENT, NOTHING, 0, () -> {});
  }

  @Override
  public void abandon() {
    link.selector.soonest(() -> {
      if (!over) {
        broken();
      }
    });
  }

  @Override
  public ClientWatch watch(Runnable callback) {
    return disconnect.watch(callback);
  }

  /** Reports the client's half-close to the watch. */
  void clientEnded() {
    disconnect.report();
  }

  /** The client has cancelled the request, or the link has closed. */
  void gone() {
    if (over) {
      return;
    }
    gone = true;
    clientEnded();
    if (response != null) {
      response = null;
      fail(onFailed);
    }
  }

  private void begin(int status, byte[] json, int length, Runnable failed) {
    if (gone || link.isClosed()) {
      fail(failed);
      return;
    }
    var extra = responseFields.getBytes(StandardCharsets.ISO_8859_1);
    int first = Math.min(length, link.chunkBytesMax());
    writeFrame(RESPONSE_HEAD_BYTES + extra.length, first)
        .putShort((short) status)
        .putShort((short) extra.length)
        .put((byte) (status == NO_CONTENT ? 0 : 1))
        .putInt(length)
        .put(extra)
        .put(json, 0, first);
    if (first < length) {
      response = json;
      responseLength = length;
      onFailed = failed;
    } else {
      link.ifLost(failed);
      end();
    }
  }

  /** Sends the next chunk of the response, which the client has requested. */
  void sendChunk() {
    if (response == null) {
      return;
    }
    int next = Math.min(responseLength - sent, link.chunkBytesMax());
    int from = sent;
    writeFrame(0, next).put(response, from, next);
    chunkNanos = System.nanoTime();
    if (sent == responseLength) {
      link.ifLost(onFailed);
      response = null;
      end();
    }
  }

  /** Begins the frame of the body's next chunk; only the first chunk has a head. */
  private ByteBuffer writeFrame(int headBytes, int chunkBytes) {
    sent += chunkBytes;
    stallsAllowed = Math.max(1, Math.ceilDiv(chunkBytes, LinkEnd.CHUNK_BYTES_MAX));
    int bytes = headBytes + chunkBytes;
    if (count == null) {
      return link.writeChunk(headBytes > 0 ? Kind.RESPONSE : Kind.CHUNK, number, bytes);
    }
    var kind = headBytes > 0 ? Kind.COUNTED_RESPONSE : Kind.COUNTED_CHUNK;
    return link.writeChunk(kind, number, COUNT_BYTES + bytes)
        .putInt(count.within(sent))
        .putInt(count.spooled());
  }

  private void fail(Runnable failed) {
    try {
      failed.run();
    } finally {
      broken();
    }
  }

  private void broken() {
    link.writeFrame(Kind.BROKEN, number);
    end();
  }

  private void end() {
    over = true;
    link.responded(number);
    if (nextStallCheck != null) {
      nextStallCheck.cancel();
    }
    onOver.run();
  }

  static int indexOf(byte[] bytes, int from, int end, byte wanted) {
    for (int i = from; i < end; i++) {
      if (bytes[i] == wanted) {
        return i;
      }
    }
    return -1;
  }

  static String text(byte[] bytes, int from, int end) {
    return new String(bytes, from, end - from, StandardCharsets.ISO_8859_1);
  }
}
