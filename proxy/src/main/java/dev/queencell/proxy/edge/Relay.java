package dev.queencell.proxy.edge;

import dev.queencell.api.json.Members;
import dev.queencell.api.route.Operation;
import dev.queencell.http.Headers;
import dev.queencell.http.Status;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.body.MemberCount;
import dev.queencell.proxy.limit.Denial;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A broker's answer on its way to the client. A short one of known length crosses in one piece; of
 * any other one the next piece is read when the client has taken the last, so that a slow client
 * holds no more than a piece. What the answer costs is counted before the client sees it. A piece
 * that comes over a link goes to the client's socket straight from the link's buffer.
 *
 * <p>Serves one answer, one step at a time.
 */
final class Relay {
  private static final int PIECE_BYTES = 32 * 1024;

  /** An answer of which the client takes nothing for so long is cut. */
  private static final long UNREAD_MS_MAX = 15_000;

  /** Never read from or written to. */
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private final ProxyExchange exchange;
  private final ConnectionExchange http;
  private final int status;
  private final Headers headers;
  final Bill bill;
  private final boolean inOnePiece;
  private final long lengthBytes;

  /** The copied bytes that have not been sent, in fill mode; null for none. */
  private ByteBuffer copied;

  /** The bytes that have not been sent, in the link's buffer; null for none. */
  private ByteBuffer lent;

  /** The piece that is held back because the bill needs the end of the answer; null for none. */
  private ByteBuffer held;

  private boolean begun;
  private long receivedBytes;

  /**
   * @param lengthBytes -1 when it is not announced
   */
  Relay(ProxyExchange exchange, int status, Headers headers, long lengthBytes, Bill bill) {
    this.exchange = exchange;
    this.http = exchange.http;
    this.status = status;
    this.headers = headers;
    this.bill = bill;
    this.inOnePiece = lengthBytes >= 0 && lengthBytes <= ProxyExchange.ONE_PIECE_BYTES_MAX;
    this.lengthBytes = lengthBytes;
  }

  int status() {
    return status;
  }

  /** 0 when the length is not announced. */
  long announcedBytes() {
    return Math.max(0, lengthBytes);
  }

  long receivedBytes() {
    return receivedBytes;
  }

  /** Whether the answer is read whole before the client sees any of it. */
  boolean isInOnePiece() {
    return inOnePiece;
  }

  /** Whether the client has seen a part of the answer. */
  boolean isBegun() {
    return begun;
  }

  /** Appends bytes of the answer. Only the first ones of a piece may be more than it holds. */
  void take(ByteBuffer bytes) {
    if (copied == null) {
      copied =
          ByteBuffer.allocate(
              Math.max(inOnePiece ? (int) lengthBytes : PIECE_BYTES, bytes.remaining()));
    }
    receivedBytes += bytes.remaining();
    copied.put(bytes);
  }

  /** Takes a piece that is valid until the next {@link #pass} or {@link #end} has returned. */
  void borrow(ByteBuffer piece) {
    boolean goesOnNow = inOnePiece ? piece.remaining() == lengthBytes : !bill.needsEnd();
    if (goesOnNow && !isRefusal()) {
      lent = piece.slice();
      receivedBytes += lent.remaining();
    } else {
      take(piece);
    }
  }

  private ByteBuffer unsent() {
    if (lent != null) {
      return lent;
    }
    return copied == null ? NOTHING : copied.slice(0, copied.position());
  }

  private void write(ByteBuffer piece, boolean last, Runnable onWritten, Runnable onLeft) {
    writeHead();
    if (lent == null) {
      http.write(piece, last, onWritten, onLeft);
    } else {
      lent = null;
      http.writeLent(piece, last, onWritten, onLeft);
    }
  }

  /**
   * Writes the buffered bytes of a streamed answer to the client.
   *
   * @param onWritten is called when the client has taken it, unless this returns true
   * @param onLeft is called instead when the client has gone
   * @return whether the client has taken it
   */
  boolean pass(Runnable onWritten, Runnable onLeft) {
    var next = unsent();
    if (!next.hasRemaining()) {
      return true;
    }
    bill.feed(next);
    if (bill.needsEnd()) {
      var last = next;
      next = held;
      held = last;
      copied = null;
      if (next == null) {
        return true;
      }
    } else {
      bill.meter();
      if (copied != null) {
        copied.clear();
      }
    }
    var completed = new AtomicBoolean();
    write(
        next,
        false,
        () -> {
          if (!completed.compareAndSet(false, true)) {
            onWritten.run();
          }
        },
        onLeft);
    return !completed.compareAndSet(false, true);
  }

  /** Bills the complete answer. */
  void settle() {
    bill.feed(unsent());
    bill.settle();
  }

  /** Sends the rest of the answer. */
  void end(Runnable onLeft) {
    var rest = unsent();
    if (held != null) {
      rest = ByteBuffer.allocate(held.remaining() + rest.remaining()).put(held).put(rest).flip();
    }
    write(rest.hasRemaining() ? rest : null, true, () -> {}, onLeft);
  }

  /** Whether a pop's answer in one piece has any message. */
  boolean hasMessages() {
    var messages = new MemberCount(Operation.POP);
    var body = unsent();
    messages.feed(body.array(), body.arrayOffset() + body.position(), body.remaining());
    return messages.count() > 0;
  }

  boolean isRefusal() {
    return inOnePiece && exchange.wire.isRefusal(status, headers);
  }

  /**
   * The broker's refusal for a cap, as the proxy's own limits word one; null for another response.
   */
  Denial denial() {
    var cap =
        inOnePiece && Status.isClientError(status) ? BrokerRefusal.exceededCap(headers) : null;
    if (cap == null) {
      return null;
    }
    var body = new byte[unsent().remaining()];
    unsent().duplicate().get(body);
    return new Denial(cap, Members.of(body, "error").text("error"));
  }

  /** Reads the answer as a broker's refusal. */
  BrokerRefusal refusal() {
    var body = copied == null ? NOTHING.array() : copied.array();
    return BrokerRefusal.of(
        status, headers.get(HttpProblem.DONE_HEADER), headers.get("Retry-After"), body);
  }

  private void writeHead() {
    if (!begun) {
      begun = true;
      if (!inOnePiece) {
        http.shortenIdleTimeout(UNREAD_MS_MAX);
      }
      http.responseStatus(status);
      exchange.wire.toClient(exchange, headers);
    }
  }
}
