package dev.queencell.http.link;

import dev.queencell.http.Headers;
import java.nio.ByteBuffer;

/**
 * The callbacks through which an asynchronous HTTP {@link Call} delivers its response or failure.
 * They are called by one thread at a time, and must not block. By default they do nothing.
 */
public interface ResponseReceiver {
  /** Discards the response, and ignores a failure. */
  ResponseReceiver NOBODY = new ResponseReceiver() {};

  /**
   * The status and the headers of the response have arrived.
   *
   * @param lengthBytes the length of its body; -1 when unknown
   */
  default void begins(int status, Headers headers, long lengthBytes) {}

  /**
   * The server's own count of the response's messages. Comes before each chunk of the body, or
   * never.
   *
   * @param messages the count from the start of the body to the end of that chunk
   * @param spooled how many of them the broker has spooled to its disk
   */
  default void counted(int messages, int spooled) {}

  /** The next bytes of the body; the buffer is valid only until this method returns. */
  default void body(ByteBuffer bytes) {}

  /**
   * A whole chunk of the body. The buffer is valid until the call of {@link #more} or {@link #ends}
   * that follows at once has returned.
   */
  default void chunk(ByteBuffer bytes) {
    body(bytes);
  }

  /**
   * All bytes of the body that have arrived so far were delivered.
   *
   * @return false to pause the body until {@link Call#resume}
   */
  default boolean more() {
    return true;
  }

  /** The response is complete, and its connection is free for other calls. */
  default void ends() {}

  /** The call failed before or during its response. No other callback follows. */
  default void fails(Failure failure) {}

  /**
   * The connection broke before the response, and the call is about to be retried; see {@link
   * Call#retryWithin}.
   */
  default void repeats() {}

  /** Why an HTTP call ended without a complete response. */
  enum Failure {
    /** No connection: nothing of the request was sent. */
    UNREACHABLE,
    /** The connection broke: the server may have executed the request. */
    BROKEN,
    /** The server was silent for longer than the call's timeout. */
    TIMED_OUT,
    /** The request's own body ended early, see {@link Upload}. */
    CUT_SHORT,
    /** {@link Call#cancel} */
    CANCELLED
  }
}
