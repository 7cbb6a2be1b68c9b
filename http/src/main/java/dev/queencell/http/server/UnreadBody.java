package dev.queencell.http.server;

import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * The rest of a request's body when its answer is ready before it: a refusal needs no body, and
 * many clients send the head and the body apart.
 *
 * <p>By itself Jetty sends such an answer and ends the connection, without a word when the answer
 * has been begun: the client's next request on it is lost, and what it still sends may cost it the
 * answer. So the rest is read and thrown away first, within limits; beyond them the answer says
 * that the connection ends.
 */
final class UnreadBody implements Invocable.Task {
  static final long BYTES_MAX = 8 * 1024 * 1024;
  static final long WAIT_MS_MAX = 2_000;

  private final Request request;
  private final HttpFields.Mutable responseHeaders;
  private final Runnable response;

  // Guarded by this: the end of the body and the timeout may come together.
  private Scheduler.Task timeout;
  private long bytes;
  private boolean over;

  private UnreadBody(Request request, HttpFields.Mutable responseHeaders, Runnable response) {
    this.request = request;
    this.responseHeaders = responseHeaders;
    this.response = response;
  }

  /**
   * Answers once the body has been read, at once when it has been already.
   *
   * @param responseHeaders of the answer, which must not have been begun
   * @param response begins it, on any thread; must not block
   */
  private static void skip(Request request, HttpFields.Mutable responseHeaders, Runnable response) {
    new UnreadBody(request, responseHeaders, response).run();
  }

  @Override
  public InvocationType getInvocationType() {
    return InvocationType.NON_BLOCKING;
  }

  @Override
  public void run() {
    synchronized (this) {
      if (over || !readAvailable()) {
        return;
      }
      over = true;
      if (timeout != null) {
        timeout.cancel();
      }
    }
    response.run();
  }

  /** Discards the available bytes of the body; false when more are awaited. */
  private boolean readAvailable() {
    while (true) {
      var chunk = request.read();
      if (chunk == null) {
        return !demand();
      }
      bytes += chunk.remaining();
      chunk.release();
      if (chunk.isLast() || Content.Chunk.isFailure(chunk)) {
        return true;
      }
      if (bytes > BYTES_MAX) {
        endConnection();
        return true;
      }
    }
  }

  /** Asks for the rest of the body; false when the connection is closed instead. */
  private boolean demand() {
    if (request.getHeaders().contains(HttpHeader.EXPECT)) {
      // Asking for the body would send "100 Continue", and make the client upload it.
      endConnection();
      return false;
    }
    if (timeout == null) {
      timeout =
          request
              .getComponents()
              .getScheduler()
              .schedule(this::timedOut, WAIT_MS_MAX, TimeUnit.MILLISECONDS);
    }
    request.demand(this);
    return true;
  }

  private void timedOut() {
    synchronized (this) {
      if (over) {
        return;
      }
      over = true;
      endConnection();
    }
    response.run();
  }

  private void endConnection() {
    responseHeaders.put(HttpHeader.CONNECTION, HttpHeaderValue.CLOSE.asString());
  }

  /** A request whose {@link Draining} answer looks after the rest of its body. */
  static final class LeftToTheResponse extends Request.Wrapper {
    LeftToTheResponse(Request request) {
      super(request);
    }

    /** Always true, since Jetty closes the connection when this returns false. */
    @Override
    public boolean consumeAvailable() {
      return true;
    }
  }

  /** An answer that skips the rest of the body before its first write. */
  static final class Draining extends Response.Wrapper {
    private boolean begun;

    Draining(Request request, Response response) {
      super(request, response);
    }

    @Override
    public void write(boolean last, ByteBuffer content, Callback callback) {
      if (begun) {
        super.write(last, content, callback);
      } else {
        begun = true;
        skip(getRequest(), getHeaders(), () -> super.write(last, content, callback));
      }
    }
  }
}
