package dev.queencell.http.link;

import dev.queencell.http.Headers;
import java.nio.ByteBuffer;

/**
 * Receives the answer to a {@link Call}. One thread at a time calls it, and it must not block. By
 * default it does nothing.
 */
public interface ResponseReceiver {
  /** Discards the answer, and ignores a failure. */
  ResponseReceiver NOBODY = new ResponseReceiver() {};

  /**
   * The status and the header fields of the answer have arrived.
   *
   * @param lengthBytes of its body; -1 when that is not announced
   */
  default void begins(int status, Headers headers, long lengthBytes) {}

  /**
   * The server's own count of the answer's messages. Comes before each piece of the body, or never.
   *
   * @param messages from the start of the body to the end of that piece
   * @param spooled those of them that wait on the broker's disk
   */
  default void counted(int messages, int spooled) {}

  /** The next bytes of the body; the buffer is valid only until this method returns. */
  default void body(ByteBuffer bytes) {}

  /**
   * A whole piece of the body. The buffer is valid until the call of {@link #more} or {@link #ends}
   * that follows at once has returned.
   */
  default void piece(ByteBuffer bytes) {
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

  /** The answer is complete, and its connection is free for other calls. */
  default void ends() {}

  /** The call failed before or during its answer. No other callback follows. */
  default void fails(Failure failure) {}

  /** The call broke unanswered and is about to be sent once more, see {@link Call#retryWithin}. */
  default void repeats() {}

  /** Why there is no answer. */
  enum Failure {
    /** No connection: nothing of the request was sent. */
    UNREACHABLE,
    /** The connection broke: the server may have carried the request out. */
    BROKEN,
    /** The server was silent for longer than the call's timeout. */
    TIMED_OUT,
    /** The request's own body ended early, see {@link Upload}. */
    CUT_SHORT,
    /** {@link Call#cancel} */
    CANCELLED
  }
}
