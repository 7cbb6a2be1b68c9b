package dev.queencell.http.link;

import dev.queencell.http.Headers;
import dev.queencell.http.selector.SelectorThread;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * One outgoing HTTP request of the non-blocking {@link AsyncClient}, with its timeout and the state
 * of its response.
 */
public final class Call {
  private static final byte[] NO_BODY = new byte[0];

  private final AsyncClient client;
  final AsyncClient.Address address;
  private final Consumer<RequestBytes> head;
  final boolean repeatable;
  private volatile long timeoutNanos;
  final ResponseReceiver receiver;
  private volatile Transport connection;
  private volatile SelectorClient selectorClient;
  boolean overHttp;
  boolean isHead;
  volatile boolean halfClosed;

  // On a link: the call's number, and the bytes of the response that are still to come.
  int number;
  int bytesToCome;

  /** A body sent apart from the head. Cleared at the end, since the sweep keeps the call longer. */
  private byte[] body = NO_BODY;

  /** A streamed body; null when the whole request is in memory. */
  Upload upload;

  private volatile long deadlineNanos;
  private volatile boolean held;
  private volatile boolean responded;
  private volatile boolean over;
  private boolean repeated;

  /** A transport has taken the request's bytes. */
  private boolean handedOver;

  Call(
      AsyncClient client,
      AsyncClient.Address address,
      Consumer<RequestBytes> head,
      boolean repeatable,
      long timeoutMs,
      ResponseReceiver receiver) {
    this.client = client;
    this.address = address;
    this.head = head;
    this.repeatable = repeatable;
    this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    this.receiver = receiver;
    this.deadlineNanos = System.nanoTime() + timeoutNanos;
  }

  /** Keeps the call off the link, where servers handle only a few kinds of requests. */
  public Call overHttp() {
    overHttp = true;
    return this;
  }

  /** Marks a HEAD request: the response has no body, whatever length it declares. */
  public Call forHead() {
    isHead = true;
    return overHttp();
  }

  /** Attaches a body, which is not copied into the buffer of the head. */
  public Call with(byte[] bytes) {
    body = bytes;
    return this;
  }

  /** Attaches a streamed body. The response is not read before the whole body is sent. */
  public Call with(Upload body) {
    upload = body;
    held = true;
    return overHttp();
  }

  /** Sends the call on any selector. */
  public void send() {
    send(null);
  }

  /**
   * Sends the call, once. The selector's thread calls the receiver, perhaps before this returns.
   */
  public void send(SelectorThread selector) {
    selectorClient = client.selectorClient(selector);
    client.inUse.incrementAndGet();
    client.fresh.add(this);
    selectorClient.selector.soonest(() -> selectorClient.send(this));
  }

  /** Sets the timeout of a retry. Allowed only within {@link ResponseReceiver#repeats}. */
  public void retryWithin(long timeoutMs) {
    timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
  }

  /**
   * Drops the body of a call that waits long for its response; false while the call may still need
   * it. On the selector's thread.
   */
  public boolean releaseBody() {
    if (!handedOver || repeatable) {
      return false;
    }
    body = NO_BODY;
    return true;
  }

  /** Fails the call as {@link ResponseReceiver.Failure#CANCELLED}, unless it ends first. */
  public void cancel() {
    failSoon(ResponseReceiver.Failure.CANCELLED);
  }

  /**
   * Signals a half-close, which makes the server end the request's wait. The response still comes,
   * and the call is not retried. Call this before sending, or on the call's selector thread.
   */
  public Call halfClose() {
    var used = connection;
    halfClosed = true;
    if (used != null && !over) {
      used.halfClose(this);
    }
    return this;
  }

  /** No connection could be opened, so the idle ones are most likely dead too. */
  void findsNoServer() {
    client.closeIdle(address);
    failSoon(ResponseReceiver.Failure.UNREACHABLE);
  }

  void failSoon(ResponseReceiver.Failure failure) {
    selectorClient.later(() -> fail(failure));
  }

  /** Resumes a response that the receiver has paused. */
  public void resume() {
    deadlineNanos = System.nanoTime() + timeoutNanos;
    held = false;
    var used = connection;
    if (used != null && !over) {
      used.resume(this);
    }
  }

  /** Records the link that carries the call, and the call's number on that link. */
  void sentOver(LinkClient link, int asNumber) {
    number = asNumber;
    connection = link;
    handedOver = true;
  }

  /** Sends the call over an HTTP connection; false when the connection has closed. */
  boolean sendOver(ClientConnection own) {
    connection = own;
    handedOver = own.begin(this);
    return handedOver;
  }

  boolean isOver() {
    return over;
  }

  /**
   * Runs the timeout while the server has a chunk of the upload to read, and pauses it while the
   * client has yet to send the next chunk.
   */
  void awaitsServer(boolean chunk) {
    deadlineNanos = System.nanoTime() + timeoutNanos;
    held = !chunk;
  }

  /** The upload has been sent, or broke off. On the selector's thread. */
  void uploaded(boolean whole) {
    deadlineNanos = System.nanoTime() + timeoutNanos;
    held = false;
    if (!whole) {
      fail(ResponseReceiver.Failure.CUT_SHORT);
    }
  }

  /** Writes the head into a buffer that the caller may reuse. */
  RequestBytes head(RequestBytes buffer) {
    return buffer.rewrite(head);
  }

  byte[] body() {
    return body;
  }

  ByteBuffer[] request() {
    return new ByteBuffer[] {head(new RequestBytes()).buffer(), ByteBuffer.wrap(body)};
  }

  void begins(int status, Headers headers, long lengthBytes) {
    responded = true;
    receiver.begins(status, headers, lengthBytes);
  }

  boolean more() {
    deadlineNanos = System.nanoTime() + timeoutNanos;
    // Set before the receiver is called, since another thread may resume the call at once.
    held = true;
    boolean goesOn = receiver.more();
    if (goesOn) {
      held = false;
    }
    return goesOn;
  }

  /** The whole response was read. */
  void ended() {
    over = true;
    body = NO_BODY;
    client.inUse.decrementAndGet();
    receiver.ends();
  }

  /** The call's transport broke. On the selector's thread. */
  void broke(Transport broken) {
    if (over || !broken.equals(connection)) {
      return;
    }
    if (!responded) {
      client.closeIdle(address);
    }
    if (!responded && repeatable && !repeated && !halfClosed && broken.isReused()) {
      repeated = true;
      client.repeats.incrementAndGet();
      receiver.repeats();
      deadlineNanos = System.nanoTime() + timeoutNanos;
      connection = null;
      selectorClient.connect(this);
    } else {
      fail(ResponseReceiver.Failure.BROKEN);
    }
  }

  void fail(ResponseReceiver.Failure failure) {
    if (over) {
      return;
    }
    over = true;
    body = NO_BODY;
    client.inUse.decrementAndGet();
    var used = connection;
    if (used != null) {
      used.drop(this);
    }
    receiver.fails(failure);
  }

  /** Checks the deadline; true once the call is over. */
  boolean checkDeadline(long nanoTime) {
    if (over) {
      return true;
    }
    if (!held && nanoTime - deadlineNanos >= 0) {
      selectorClient.later(() -> {
        if (!held && System.nanoTime() - deadlineNanos >= 0) {
          fail(ResponseReceiver.Failure.TIMED_OUT);
        }
      });
    }
    return false;
  }
}
