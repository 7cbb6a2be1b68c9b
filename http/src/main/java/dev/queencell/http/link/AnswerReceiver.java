package dev.queencell.http.link;

import dev.queencell.http.Headers;
import java.nio.ByteBuffer;

/** The caller of an {@link AsyncClient}, told by one thread at a time; it must not block. */
public interface AnswerReceiver {
  /** Discards the answer, and ignores a failure. */
  AnswerReceiver NOBODY =
      new AnswerReceiver() {
        @Override
        public void begins(int status, Headers headers, long lengthBytes) {}

        @Override
        public void body(ByteBuffer bytes) {}

        @Override
        public boolean more() {
          return true;
        }

        @Override
        public void ends() {}

        @Override
        public void fails(Failure failure) {}

        @Override
        public void onSlowCall() {}
      };

  /**
   * The answer has begun.
   *
   * @param lengthBytes of its body; -1 when that is not announced
   */
  void begins(int status, Headers headers, long lengthBytes);

  /** Bytes of the body, good until this returns. */
  void body(ByteBuffer bytes);

  /**
   * That was all that is here now.
   *
   * @return false to be given no more before {@link Call#resume}
   */
  boolean more();

  /** That was all. The connection is free for others. */
  void ends();

  /** There is no answer, or no more of it. The last that is told. */
  void fails(Failure failure);

  /** It was not answered within a quarter of a second, and goes on. Told at most once. */
  void onSlowCall();

  /** The call broke unanswered and is about to be sent once more, see {@link Call#replace}. */
  default void repeats() {}

  /** Why there is no answer. */
  enum Failure {
    /** No connection: nothing of the request was sent. */
    UNREACHABLE,
    /** The connection broke: what was asked for may have been done. */
    BROKEN,
    /** Silence for longer than the call had. */
    TIMED_OUT,
    /** The request's own body ended early, see {@link Upload}. */
    CUT_SHORT,
    /** {@link Call#cancel} */
    CANCELLED
  }
}
