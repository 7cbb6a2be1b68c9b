package dev.queencell.platform;

import java.util.OptionalLong;

/** Parses whole numbers from settings, headers and queries, with a range check. */
public final class Numbers {
  private Numbers() {}

  /** The number in a text; nothing for null, for any other text and outside the bounds. */
  public static OptionalLong parse(String text, long min, long max) {
    try {
      long number = Long.parseLong(text);
      return number >= min && number <= max ? OptionalLong.of(number) : OptionalLong.empty();
    } catch (NumberFormatException e) {
      return OptionalLong.empty();
    }
  }
}
