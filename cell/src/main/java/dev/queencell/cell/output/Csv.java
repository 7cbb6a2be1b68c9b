package dev.queencell.cell.output;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Formats comma-separated values as in RFC 4180, but with line feeds as line ends. */
public final class Csv {
  private static final Pattern NEEDS_QUOTES = Pattern.compile("[,\"\r\n]");

  private Csv() {}

  /** One line with its line feed; a null value is empty. */
  public static String line(List<?> values) {
    return values.stream().map(Csv::field).collect(Collectors.joining(",", "", "\n"));
  }

  private static String field(Object value) {
    var text = Objects.toString(value, "");
    return NEEDS_QUOTES.matcher(text).find() ? '"' + text.replace("\"", "\"\"") + '"' : text;
  }
}
