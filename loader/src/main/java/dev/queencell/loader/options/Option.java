package dev.queencell.loader.options;

import java.util.Arrays;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The declaration of one command-line option: its name, default, accepted values and help text.
 * Declared once as a constant, which is used to parse the command line, print the help and read the
 * value.
 *
 * @param <T> type of the value
 * @param fallback the default; null means that the mode finds one itself
 * @param accepts describes the valid values, for the help and for error messages
 * @param text what the option is for
 * @param parser throws {@link IllegalArgumentException} for an invalid value
 * @param applies whether the option has an effect beside a command line's other options
 */
public record Option<T>(
    String name,
    T fallback,
    String accepts,
    String text,
    Function<String, T> parser,
    Predicate<T> accepted,
    Predicate<Options> applies) {

  /** An option that applies to every run. */
  public Option(
      String name,
      T fallback,
      String accepts,
      String text,
      Function<String, T> parser,
      Predicate<T> accepted) {
    this(name, fallback, accepts, text, parser, accepted, _ -> true);
  }

  /**
   * A whole number.
   *
   * @param unit shown in the help; empty for a plain count
   */
  public static Option<Integer> integer(
      String name, int fallback, int min, int max, String unit, String text) {
    var accepts = range("a whole number", min, max, unit);
    return new Option<>(name, fallback, accepts, text, Integer::valueOf, n -> n >= min && n <= max);
  }

  public static Option<Double> decimal(
      String name, double fallback, double min, double max, String unit, String text) {
    var accepts = range("a number", min, max, unit);
    return new Option<>(name, fallback, accepts, text, Double::valueOf, n -> n >= min && n <= max);
  }

  private static String range(String kind, double min, double max, String unit) {
    var shownUnit = unit.isEmpty() ? "" : " (" + unit + ")";
    return "%s from %s to %s%s".formatted(kind, show(min), show(max), shownUnit);
  }

  /** A switch: alone it means true. */
  public static Option<Boolean> flag(String name, boolean fallback, String text) {
    var words = Map.of("true", true, "1", true, "false", false, "0", false);
    return new Option<>(name, fallback, "true or false", text, words::get, _ -> true);
  }

  /** One of a fixed list of values; the first is the default. */
  public static Option<String> choice(String name, String text, String... words) {
    var accepts = "one of " + String.join(", ", words);
    return new Option<>(
        name, words[0], accepts, text, word -> word, Arrays.asList(words)::contains);
  }

  /** Text that matches a pattern. */
  public static Option<String> text(
      String name, String fallback, String pattern, String accepts, String text) {
    return new Option<>(name, fallback, accepts, text, word -> word, word -> word.matches(pattern));
  }

  /** The name of a queue, a group or a run. */
  public static Option<String> name(String name, String fallback, String text) {
    return text(name, fallback, "[A-Za-z0-9._-]{1,200}", "letters, digits, '.', '_' and '-'", text);
  }

  /** Any text, without a default. */
  public static Option<String> any(String name, String accepts, String text) {
    return text(name, null, ".+", accepts, text);
  }

  /** A server's address, without a default. */
  public static Option<String> url(String name, String text) {
    return text(name, null, "https?://.+", "http://HOST:PORT", text);
  }

  /** The value of an option that holds other options, and so may begin with a dash. */
  public record Nested(String line) {
    @Override
    public String toString() {
      return line;
    }
  }

  /** Whether the option may stand alone, which means true. */
  boolean isFlag() {
    return fallback instanceof Boolean;
  }

  /** The same option with another default, for a mode that wants one. */
  public Option<T> withDefault(T other) {
    return new Option<>(name, other, accepts, text, parser, accepted, applies);
  }

  /** The same option, as one that has an effect only while {@code other} is on. */
  public Option<T> onlyWith(Option<?> other) {
    return new Option<>(name, fallback, accepts, text, parser, accepted, all -> all.isOn(other));
  }

  /** The same option, as one that has no effect while {@code other} is on. */
  public Option<T> unless(Option<?> other) {
    return new Option<>(name, fallback, accepts, text, parser, accepted, all -> !all.isOn(other));
  }

  /** The help's sentence, with what is accepted and the default. */
  String description() {
    var shown = fallback == null || show(fallback).isEmpty() ? "" : "; default " + show(fallback);
    return "%s: %s%s".formatted(text, accepts, shown);
  }

  T parse(String value) {
    try {
      return Optional.ofNullable(parser.apply(value)).filter(accepted).orElseThrow();
    } catch (IllegalArgumentException | NoSuchElementException e) {
      throw new BadOptionException("-%s is '%s'; it takes %s".formatted(name, value, accepts));
    }
  }

  static String show(Object value) {
    return value instanceof Double number && number == Math.rint(number)
        ? Long.toString(number.longValue())
        : String.valueOf(value);
  }

  @Override
  public String toString() {
    return "-" + name;
  }
}
