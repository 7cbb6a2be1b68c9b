package dev.queencell.proxy.body;

/**
 * Counts what a broker's answer says was done, piece by piece as it streams by: nothing is kept and
 * nothing is built up.
 *
 * <p>Not thread-safe; one use.
 */
public interface ResponseCount {
  /** The count that the broker has stated, so that the answer's body need not be read. */
  record Stated(long count, long buffered) implements ResponseCount {
    public Stated(long count) {
      this(count, 0);
    }

    @Override
    public void feed(byte[] bytes, int offset, int length) {}
  }

  /** Looks at the next piece of the answer. */
  void feed(byte[] bytes, int offset, int length);

  /** Messages so far; final once the whole answer was fed. */
  long count();

  /** Of a push, the messages that wait on the broker's disk. */
  default long buffered() {
    return 0;
  }
}
