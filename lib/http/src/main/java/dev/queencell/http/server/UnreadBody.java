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
 * Reads and discards the rest of a request's body before its response is sent. A refusal is often
 * ready before the body has arrived, since many clients send head and body separately.
 *
 * <p>By default Jetty sends such a response and closes the connection, unannounced if the response
 * has begun. The client then loses its next request on that connection, and may lose the response
 * while it is still sending. Discarding is limited in size and time; beyond that the response has
 * {@code Connection: close}.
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
   * Responds once the body has been read, at once if it already has.
   *
   * @param responseHeaders the headers of the response, which must not have begun
   * @param response begins the response, on any thread; must not block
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

  /**
   * A request wrapper that keeps Jetty from closing the connection over an unread body, because the
   * {@link Draining} response discards that body.
   */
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

  /**
   * A response wrapper that discards the unread rest of the request's body before its first write.
   */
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
