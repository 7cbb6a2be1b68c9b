package dev.queencell.loader.payload;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * The text that pads test messages to their size. Each message takes its own slice, which is
 * derived from its identity (its stamp), so that a consumer can detect corruption without keeping a
 * copy. Immutable.
 */
public record Filler(byte[] text) {
  /** Large enough that neighbouring messages don't share text. */
  private static final int WINDOW_STARTS = 1 << 20;

  /** Words and the odds of the next character make zstd-1 compress a batch of 100 about 3:1. */
  private static final int VOCABULARY = 600;

  private static final int WORD_LETTERS_MIN = 2;
  private static final int WORD_LETTERS_MAX = 9;
  private static final String LETTERS = "etaoinshrdlcumwfgypbvk";
  private static final double NUMBER_SHARE = 0.08;
  private static final long SEED = 20_260_101;

  /** Pseudo-random text of realistic entropy, the same on every run. */
  public static Filler text(int payloadBytesMax) {
    var random = new SplittableRandom(SEED);
    var words = new String[VOCABULARY];
    Arrays.setAll(words, _ -> word(random));
    int length = WINDOW_STARTS + payloadBytesMax;
    var text = new StringBuilder();
    while (text.length() < length) {
      boolean number = random.nextDouble() < NUMBER_SHARE;
      text.append(number ? random.nextInt(100_000) : words[skewed(random)]).append(' ');
    }
    return new Filler(text.substring(0, length).getBytes(StandardCharsets.US_ASCII));
  }

  /** One character over and over: compresses far better than any real load. */
  public static Filler constant(int payloadBytesMax) {
    var text = new byte[WINDOW_STARTS + payloadBytesMax];
    Arrays.fill(text, (byte) 'x');
    return new Filler(text);
  }

  private static String word(SplittableRandom random) {
    var word = new StringBuilder();
    for (int i = random.nextInt(WORD_LETTERS_MIN, WORD_LETTERS_MAX + 1); i > 0; i--) {
      // The lower of two draws: letters are as unevenly used as in any language.
      int first = random.nextInt(LETTERS.length());
      int second = random.nextInt(LETTERS.length());
      word.append(LETTERS.charAt(Math.min(first, second)));
    }
    return word.toString();
  }

  /** Few words make most of a text, as in any language. */
  private static int skewed(SplittableRandom random) {
    double uniform = random.nextDouble();
    return (int) (VOCABULARY * uniform * uniform);
  }

  void copy(Stamp stamp, byte[] target, int offset, int count) {
    System.arraycopy(text, start(stamp), target, offset, count);
  }

  boolean matches(Stamp stamp, byte[] source, int offset, int count) {
    int start = start(stamp);
    return start + count <= text.length
        && Arrays.equals(text, start, start + count, source, offset, offset + count);
  }

  private static int start(Stamp stamp) {
    long mixed = (stamp.sequence * 31 + stamp.partition) * 31 + stamp.tenant;
    mixed *= 0x9E3779B97F4A7C15L;
    return (int) (mixed >>> 44);
  }
}
