package dev.queencell.http.selector;

import java.util.Arrays;

/**
 * The number of billable messages in a broker's response. The multiplexed connection to the proxy
 * carries this count beside the response, so that the proxy need not scan the body. Nobody changes
 * {@code starts}.
 *
 * @param starts null when the messages count however much of the response arrives
 */
public record MessageCount(int[] starts, int total, int spooled) {

  /**
   * The messages that a push has stored.
   *
   * @param spooled how many of them the broker has spooled to its disk
   */
  public static MessageCount stored(int total, int spooled) {
    return new MessageCount(null, total, spooled);
  }

  /**
   * The messages that a response delivers. A message counts when its first byte is sent.
   *
   * @param starts its first {@code total} elements are the messages' offsets in the body,
   *     ascending; must not be modified afterwards
   */
  public static MessageCount delivered(int[] starts, int total) {
    return new MessageCount(starts, total, 0);
  }

  /** The messages that count when the first so many bytes of the body have been sent. */
  public int within(int bytes) {
    if (starts == null) {
      return total;
    }
    int found = Arrays.binarySearch(starts, 0, total, bytes);
    return found < 0 ? -found - 1 : found;
  }
}
