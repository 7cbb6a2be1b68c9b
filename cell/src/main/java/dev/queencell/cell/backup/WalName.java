package dev.queencell.cell.backup;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The name of a segment, which is one file of the WAL: the timeline, the position in units of 4
 * GiB, and the segment's number within that unit, in eight hexadecimal digits each.
 */
public record WalName(String text) implements Comparable<WalName> {
  private static final Pattern FORM = Pattern.compile("[0-9A-F]{24}");

  public WalName {
    if (!FORM.matcher(text).matches()) {
      throw new IllegalArgumentException("'%s' is not the name of a WAL file".formatted(text));
    }
  }

  /** Empty for any other text. */
  public static Optional<WalName> parse(String text) {
    return Optional.of(text).filter(FORM.asMatchPredicate()).map(WalName::new);
  }

  public String timeline() {
    return text.substring(0, 8);
  }

  public WalName next(long segmentBytes) {
    long unit = Long.parseLong(text, 8, 16, 16);
    long number = Long.parseLong(text, 16, 24, 16) + 1;
    boolean isFull = number * segmentBytes >= 1L << 32;
    return new WalName(
        String.format(
            Locale.ROOT, "%s%08X%08X", timeline(), isFull ? unit + 1 : unit, isFull ? 0 : number));
  }

  public boolean isBefore(WalName other) {
    return compareTo(other) < 0;
  }

  @Override
  public int compareTo(WalName other) {
    return text.compareTo(other.text);
  }

  @Override
  public String toString() {
    return text;
  }
}
