package dev.queencell.platform;

import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/** Parses numbers from settings, headers and queries. */
public final class Numbers {
  private static final Pattern DECIMAL = Pattern.compile("[-+]?\\d++(\\.\\d++)?([eE][-+]?\\d++)?");

  private Numbers() {}

  /** A number that may have a fraction and an exponent; nothing for null and any other text. */
  public static OptionalDouble parseDecimal(String text) {
    return text != null && DECIMAL.matcher(text).matches()
        ? OptionalDouble.of(Double.parseDouble(text))
        : OptionalDouble.empty();
  }

  /** The whole number in a text; nothing for null, for any other text and outside the bounds. */
  public static OptionalLong parse(String text, long min, long max) {
    try {
      long number = Long.parseLong(text);
      return number >= min && number <= max ? OptionalLong.of(number) : OptionalLong.empty();
    } catch (NumberFormatException e) {
      return OptionalLong.empty();
    }
  }
}
