package dev.queencell.http.link;

import dev.queencell.http.Headers;
import dev.queencell.http.selector.SelectorThread;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/** A request of an {@link AsyncClient} and what has become of it. */
public final class Call {
  private final AsyncClient client;
  final AsyncClient.Address address;
  private ByteBuffer request;
  final boolean repeatable;
  private volatile long timeoutNanos;
  final AnswerReceiver receiver;
  private final AtomicReference<Transport> connection = new AtomicReference<>();
  private volatile Outlet outlet;
  boolean overHttp;
  boolean isHead;
  volatile boolean halfClosed;

  // On a link: the call's number, and the bytes of the answer that are missing.
  int number;
  int bytesToCome;

  /** Null when it is part of the request, and at the end: the list of calls keeps this longer. */
  private ByteBuffer body;

  /** Null when the request is whole. */
  Upload upload;

  private volatile long deadlineNanos;
  private volatile boolean held;
  private volatile boolean answered;
  private volatile boolean over;
  private boolean repeated;

  /** Seen by the looking thread alone. */
  private boolean reportedSlow;

  Call(
      AsyncClient client,
      AsyncClient.Address address,
      ByteBuffer request,
      boolean repeatable,
      long timeoutMs,
      AnswerReceiver receiver) {
    this.client = client;
    this.address = address;
    this.request = request;
    this.repeatable = repeatable;
    this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    this.receiver = receiver;
    this.deadlineNanos = System.nanoTime() + timeoutNanos;
  }

  /** No link carries it: servers answer only a few kinds of requests there. */
  public Call overHttp() {
    overHttp = true;
    return this;
  }

  /** Its answer has no body, whatever length that announces. */
  public Call forHead() {
    isHead = true;
    return overHttp();
  }

  /** Its body, when that is too large to be copied behind its head. */
  public Call with(byte[] large) {
    body = ByteBuffer.wrap(large);
    return overHttp();
  }

  /** Its body is yet to come. Nothing of the answer is read before that has been sent. */
  public Call with(Upload body) {
    upload = body;
    held = true;
    return overHttp();
  }

  /** Sends it on any selector. */
  public void send() {
    send(null);
  }

  /** Sends it on a selector, whose thread tells the receiver, perhaps before this returns. Once. */
  public void send(SelectorThread selector) {
    outlet = client.outlet(selector);
    client.inUse.incrementAndGet();
    client.fresh.add(this);
    outlet.selector.soonest(() -> outlet.send(this));
  }

  /** Replaces what is sent once more. Only within {@link AnswerReceiver#repeats}. */
  public void replace(ByteBuffer next, long timeoutMs) {
    request = next;
    timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
  }

  /** Ends it as {@link AnswerReceiver.Failure#CANCELLED} soon, unless it has ended before. */
  public void cancel() {
    failSoon(AnswerReceiver.Failure.CANCELLED);
  }

  /**
   * Tells the server that the request is to wait no more, as the end of a sending side does. The
   * answer still comes, and the call is not repeated. Before it is sent, or on its selector's
   * thread.
   */
  public Call halfClose() {
    var used = connection.get();
    halfClosed = true;
    if (used != null && !over) {
      used.halfClose(this);
    }
    return this;
  }

  void closeIdleOfItsServer() {
    client.closeIdle(address);
  }

  void failSoon(AnswerReceiver.Failure failure) {
    outlet.later(() -> fail(failure));
  }

  /** The receiver takes more. */
  public void resume() {
    deadlineNanos = System.nanoTime() + timeoutNanos;
    held = false;
    var used = connection.get();
    if (used != null && !over) {
      used.resume(this);
    }
  }

  /** A link carries it under this number. */
  void sentOver(LinkClient link, int asNumber) {
    number = asNumber;
    connection.set(link);
  }

  /** Sends it over a connection of its own; false when that has ended. */
  boolean sendOver(ClientConnection own) {
    connection.set(own);
    return own.begin(this);
  }

  boolean isOver() {
    return over;
  }

  /**
   * The other side has a piece of the upload to take, and as long for it as for an answer; or has
   * taken it, and whoever sends the next one may take its time.
   */
  void awaitsServer(boolean piece) {
    deadlineNanos = System.nanoTime() + timeoutNanos;
    held = !piece;
  }

  /** The upload has been sent, or broke off. On the selector's thread. */
  void uploaded(boolean whole) {
    deadlineNanos = System.nanoTime() + timeoutNanos;
    held = false;
    if (!whole) {
      fail(AnswerReceiver.Failure.CUT_SHORT);
    }
  }

  ByteBuffer[] request() {
    return body == null
        ? new ByteBuffer[] {request.duplicate()}
        : new ByteBuffer[] {request.duplicate(), body.duplicate()};
  }

  void begins(int status, Headers headers, long lengthBytes) {
    answered = true;
    receiver.begins(status, headers, lengthBytes);
  }

  boolean more() {
    deadlineNanos = System.nanoTime() + timeoutNanos;
    // Said before it is asked: the answer may be taken back on another thread at once.
    held = true;
    boolean goesOn = receiver.more();
    if (goesOn) {
      held = false;
    }
    return goesOn;
  }

  /** The whole answer was read. */
  void ended() {
    over = true;
    body = null;
    client.inUse.decrementAndGet();
    receiver.ends();
  }

  /** The call's transport broke. On the selector's thread. */
  void broke(Transport broken) {
    if (over || connection.get() != broken) {
      return;
    }
    if (!answered) {
      closeIdleOfItsServer();
    }
    if (!answered && repeatable && !repeated && !halfClosed && broken.isReused()) {
      repeated = true;
      client.repeats.incrementAndGet();
      receiver.repeats();
      deadlineNanos = System.nanoTime() + timeoutNanos;
      connection.set(null);
      outlet.connect(this);
    } else {
      fail(AnswerReceiver.Failure.BROKEN);
    }
  }

  void fail(AnswerReceiver.Failure failure) {
    if (over) {
      return;
    }
    over = true;
    body = null;
    client.inUse.decrementAndGet();
    var used = connection.get();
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
      outlet.later(
          () -> {
            if (!held && System.nanoTime() - deadlineNanos >= 0) {
              fail(AnswerReceiver.Failure.TIMED_OUT);
            }
          });
    } else if (!reportedSlow && !answered) {
      reportedSlow = true;
      outlet.later(this::reportSlowCall);
    }
    return false;
  }

  private void reportSlowCall() {
    if (!over && !answered) {
      receiver.onSlowCall();
    }
  }
}
