package dev.queencell.broker.deadletters;

/**
 * The pace of a replay job. A slow step is made up for by a larger next one, up to the letters of
 * one second, so that a long pause ends without a flood. Used by one thread.
 */
final class ReplayPace {
  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  /** Letters in one commit. */
  private static final int STEP_LETTERS_MAX = 1_000;

  private final long nanosPerLetter;

  /** The time until here has been spent on letters. */
  private long spentNanos;

  ReplayPace(int perSecond, long nanoTime) {
    this.nanosPerLetter = Math.ceilDiv(NANOS_PER_SECOND, perSecond);
    this.spentNanos = nanoTime;
  }

  /** Takes the letters that may move now; perhaps none. */
  int take(long nanoTime) {
    long unspent = Math.min(nanoTime - spentNanos, NANOS_PER_SECOND + nanosPerLetter - 1);
    int letters = Math.clamp(unspent / nanosPerLetter, 0, STEP_LETTERS_MAX);
    spentNanos = nanoTime - unspent + letters * nanosPerLetter;
    return letters;
  }

  /** Lets nothing move for a second. */
  void rest(long nanoTime) {
    spentNanos = nanoTime + NANOS_PER_SECOND;
  }
}
