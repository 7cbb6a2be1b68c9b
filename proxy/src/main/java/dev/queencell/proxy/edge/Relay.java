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
 * Passes one broker response to the client. A short response of known length is buffered and sent
 * whole. Any other is streamed with backpressure: the next chunk is read when the client has taken
 * the last, so a slow client holds one chunk, or two if the {@link Bill} needs the response's end.
 * Messages are billed before the client gets them. A chunk from the multiplexed broker connection
 * is written to the client's socket without a copy.
 *
 * <p>Not thread-safe; one instance per response.
 */
final class Relay {
  private static final int CHUNK_BYTES = 32 * 1024;

  /** A response is aborted when the client reads nothing for this long. */
  private static final long UNREAD_MS_MAX = 15_000;

  /** Never read from or written to. */
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private final ProxyExchange exchange;
  private final ConnectionExchange http;
  private final int status;
  private final Headers headers;
  final Bill bill;
  private final boolean isBuffered;
  private final long lengthBytes;

  /** The copied bytes that have not been sent, in fill mode; null for none. */
  private ByteBuffer copied;

  /** The bytes that have not been sent, in the link's buffer; null for none. */
  private ByteBuffer lent;

  /** The chunk that is held back because the bill needs the end of the response; null for none. */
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
    this.isBuffered = lengthBytes >= 0 && lengthBytes <= ProxyExchange.BUFFERED_BYTES_MAX;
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

  /** Whether the response is buffered whole before the client sees any of it. */
  boolean isBuffered() {
    return isBuffered;
  }

  /** Whether a part of the response has been sent to the client. */
  boolean isBegun() {
    return begun;
  }

  /** Appends bytes of the response. Only a chunk's first bytes may exceed the buffer's size. */
  void take(ByteBuffer bytes) {
    if (copied == null) {
      copied =
          ByteBuffer.allocate(
              Math.max(isBuffered ? (int) lengthBytes : CHUNK_BYTES, bytes.remaining()));
    }
    receivedBytes += bytes.remaining();
    copied.put(bytes);
  }

  /** Takes a chunk that is valid until the next {@link #pass} or {@link #end} has returned. */
  void borrow(ByteBuffer chunk) {
    boolean goesOnNow = isBuffered ? chunk.remaining() == lengthBytes : !bill.needsEnd();
    if (goesOnNow && !isRefusal()) {
      lent = chunk.slice();
      receivedBytes += lent.remaining();
    } else {
      take(chunk);
    }
  }

  private ByteBuffer unsent() {
    if (lent != null) {
      return lent;
    }
    return copied == null ? NOTHING : copied.slice(0, copied.position());
  }

  private void write(ByteBuffer chunk, boolean last, Runnable onWritten, Runnable onLeft) {
    writeHead();
    if (lent == null) {
      http.write(chunk, last, onWritten, onLeft);
    } else {
      lent = null;
      http.writeLent(chunk, last, onWritten, onLeft);
    }
  }

  /**
   * Writes the buffered bytes of a streamed response to the client.
   *
   * @param onWritten is called when they are written, unless this returns true
   * @param onLeft is called instead when the client has disconnected
   * @return whether the bytes were written at once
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

  /** Bills the complete response. */
  void settle() {
    bill.feed(unsent());
    bill.settle();
  }

  /** Sends the rest of the response. */
  void end(Runnable onLeft) {
    var rest = unsent();
    if (held != null) {
      rest = ByteBuffer.allocate(held.remaining() + rest.remaining()).put(held).put(rest).flip();
    }
    write(rest.hasRemaining() ? rest : null, true, () -> {}, onLeft);
  }

  /** Whether this is the whole, successful response of a pop or a fetch, and has no message. */
  boolean isEmpty() {
    // Over HTTP, a response without content announces no length.
    if (!isBuffered || status != Status.OK) {
      return status == Status.NO_CONTENT;
    }
    // The records of a fetch are not billed, so the wire has no counter for them.
    var messages =
        exchange.route.is(Operation.FETCH)
            ? new MemberCount(Operation.FETCH)
            : exchange.wire.counter(exchange, headers);
    var body = unsent();
    messages.feed(body.array(), body.arrayOffset() + body.position(), body.remaining());
    return messages.count() == 0;
  }

  boolean isRefusal() {
    return isBuffered && exchange.wire.isRefusal(status, headers);
  }

  /** The broker's refusal for an exceeded cap, as a denial; null for any other response. */
  Denial denial() {
    var cap =
        isBuffered && Status.isClientError(status) ? BrokerRefusal.exceededCap(headers) : null;
    if (cap == null) {
      return null;
    }
    var body = new byte[unsent().remaining()];
    unsent().duplicate().get(body);
    return new Denial(cap, Members.of(body, "error").text("error"));
  }

  /** Parses the response as a broker's refusal. */
  BrokerRefusal refusal() {
    var body = copied == null ? NOTHING.array() : copied.array();
    return BrokerRefusal.of(
        status, headers.get(HttpProblem.DONE_HEADER), headers.get("Retry-After"), body);
  }

  private void writeHead() {
    if (!begun) {
      begun = true;
      if (!isBuffered) {
        http.shortenIdleTimeout(UNREAD_MS_MAX);
      }
      http.responseStatus(status);
      exchange.wire.toClient(exchange, headers);
    }
  }
}
