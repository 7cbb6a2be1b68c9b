package dev.queencell.proxy.edge;

import dev.queencell.http.Headers;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.server.HttpExchange;
import dev.queencell.proxy.body.DeliveryCount;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A broker's answer on its way to the client. A short one of known length crosses in one piece; of
 * any other one the next piece is read when the client has taken the last, so that a slow client
 * holds no more than a piece. What the answer costs is counted before the client sees it.
 *
 * <p>Serves one answer, one step at a time.
 */
final class Relay {

  private static final int PIECE_BYTES = 32 * 1024;

  /** An answer of which the client takes nothing for so long is cut. */
  private static final long UNREAD_MS_MAX = 15_000;

  private final Exchange exchange;
  private final HttpExchange http;
  private final int status;
  private final Headers headers;
  private final Bill bill;
  private final boolean inOnePiece;
  private byte[] piece;
  private int filled;

  /** The piece that is held back because the bill needs the end of the answer; null for none. */
  private ByteBuffer held;

  private boolean begun;

  /**
   * @param lengthBytes -1 when it is not announced
   */
  Relay(Exchange exchange, int status, Headers headers, long lengthBytes, Bill bill) {
    this.exchange = exchange;
    this.http = exchange.http;
    this.status = status;
    this.headers = headers;
    this.bill = bill;
    this.inOnePiece = lengthBytes >= 0 && lengthBytes <= Exchange.ONE_PIECE_BYTES_MAX;
    this.piece = new byte[inOnePiece ? (int) lengthBytes : PIECE_BYTES];
  }

  int status() {
    return status;
  }

  /** Whether the answer is read whole before the client sees any of it. */
  boolean isInOnePiece() {
    return inOnePiece;
  }

  /** Whether the client has seen a part of the answer. */
  boolean isBegun() {
    return begun;
  }

  /** See {@link Bill#stated}. */
  void counted(int messages, int spooled) {
    bill.stated(messages, spooled);
  }

  /** Appends bytes of the answer. No more come at once than a piece holds. */
  void take(ByteBuffer bytes) {
    int length = bytes.remaining();
    bytes.get(piece, filled, length);
    filled += length;
  }

  /**
   * Writes the buffered bytes of a streamed answer to the client.
   *
   * @param onWritten is called when the client has taken it, unless this returns true
   * @param onLeft is called instead when the client has gone
   * @return whether the client has taken it
   */
  boolean pass(Runnable onWritten, Runnable onLeft) {
    if (filled == 0) {
      return true;
    }
    bill.feed(piece, filled);
    var next = ByteBuffer.wrap(piece, 0, filled);
    filled = 0;
    if (bill.needsEnd()) {
      var last = next;
      next = held;
      held = last;
      piece = new byte[PIECE_BYTES];
      if (next == null) {
        return true;
      }
    } else {
      bill.meter();
    }
    writeHead();
    var completed = new AtomicBoolean();
    http.write(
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
    bill.feed(piece, filled);
    bill.settle();
  }

  /** Bills an answer that broke off, as far as it was counted. */
  void settleBroken() {
    bill.settle();
  }

  /** Sends the rest of the answer. */
  void end(Runnable onLeft) {
    writeHead();
    var rest = filled == 0 ? null : ByteBuffer.wrap(piece, 0, filled);
    if (held != null) {
      var all = ByteBuffer.allocate(held.remaining() + filled).put(held).put(piece, 0, filled);
      rest = all.flip();
    }
    http.write(rest, true, () -> {}, onLeft);
  }

  /** Whether a pop's answer in one piece has any message. */
  boolean hasMessages() {
    var messages = new DeliveryCount();
    messages.feed(piece, 0, filled);
    return messages.count() > 0;
  }

  boolean isRefusal() {
    return inOnePiece && exchange.wire.isRefusal(status, headers);
  }

  /** Reads the answer as a broker's refusal. */
  BrokerRefusal refusal() {
    return BrokerRefusal.of(
        status, headers.get(HttpProblem.DONE_HEADER), headers.get("Retry-After"), piece);
  }

  private void writeHead() {
    if (!begun) {
      begun = true;
      if (!inOnePiece) {
        http.shortenIdleTimeout(UNREAD_MS_MAX);
      }
      http.answerStatus(status);
      exchange.wire.toClient(exchange, headers);
    }
  }
}
