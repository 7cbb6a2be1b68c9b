package dev.queencell.loader.payload;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * The text that pads test messages to their size. Each message takes its own slice, which is
 * derived from its identity (its stamp), so that a consumer can detect corruption without keeping a
 * copy. Immutable.
 *
 * @param startBits a slice begins at one of the first 2^startBits bytes
 */
public record Filler(byte[] text, int startBits) {
  /** Large enough that neighbouring messages don't share text. */
  private static final int START_BITS = 20;

  /** So large that a compressor finds next to no overlap even in a batch of megabytes. */
  private static final int RANDOM_START_BITS = 24;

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
    int length = (1 << START_BITS) + payloadBytesMax;
    var text = new StringBuilder();
    while (text.length() < length) {
      boolean number = random.nextDouble() < NUMBER_SHARE;
      text.append(number ? random.nextInt(100_000) : words[skewed(random)]).append(' ');
    }
    return new Filler(text.substring(0, length).getBytes(StandardCharsets.US_ASCII), START_BITS);
  }

  /** One character over and over: compresses far better than any real load. */
  public static Filler constant(int payloadBytesMax) {
    var text = new byte[(1 << START_BITS) + payloadBytesMax];
    Arrays.fill(text, (byte) 'x');
    return new Filler(text, START_BITS);
  }

  /**
   * Random characters without repetition, like an encrypted payload. They are the printable ones
   * that JSON needn't escape, so a compressor saves only their unused bits, under a fifth.
   */
  public static Filler random(int payloadBytesMax) {
    var alphabet = IntStream.rangeClosed(' ', '~').filter(c -> c != '"' && c != '\\').toArray();
    var random = new SplittableRandom(SEED);
    var text = new byte[(1 << RANDOM_START_BITS) + payloadBytesMax];
    for (int i = 0; i < text.length; i++) {
      text[i] = (byte) alphabet[random.nextInt(alphabet.length)];
    }
    return new Filler(text, RANDOM_START_BITS);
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

  private int start(Stamp stamp) {
    long mixed = (stamp.sequence * 31 + stamp.partition) * 31 + stamp.tenant;
    mixed *= 0x9E3779B97F4A7C15L;
    return (int) (mixed >>> (Long.SIZE - startBits));
  }
}
