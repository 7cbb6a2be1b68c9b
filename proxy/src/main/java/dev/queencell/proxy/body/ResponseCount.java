package dev.queencell.proxy.body;

/**
 * Counts the messages that a broker's response reports as stored or delivered, for billing. The
 * response is fed in chunk by chunk as it streams to the client, so it need not be buffered.
 *
 * <p>Not thread-safe; one instance per response.
 */
public interface ResponseCount {
  /**
   * A message count that the broker has sent along with its response, so that the response's body
   * need not be scanned.
   */
  record Stated(long count, long buffered) implements ResponseCount {
    public Stated(long count) {
      this(count, 0);
    }

    @Override
    public void feed(byte[] bytes, int offset, int length) {}
  }

  /** Scans the next chunk of the response. */
  void feed(byte[] bytes, int offset, int length);

  /** The messages counted so far; final once the whole response was fed. */
  long count();

  /** The messages of a push that the broker has spooled to its disk. */
  default long buffered() {
    return 0;
  }
}
