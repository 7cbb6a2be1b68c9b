package dev.queencell.platform;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Reads and validates a service's settings from its environment, once, at start. Every read names
 * the setting, its default and its accepted values; errors are collected, so that one start reports
 * all of them.
 *
 * <p>Usage: read everything into the service's own {@code Config} record, then call {@link
 * #conclude()} before the first socket opens. Not thread-safe; discard after use.
 *
 * <p>For a setting from a {@link SettingsOrigin settings file}, an error names its line, and an
 * unknown name is an error too.
 */
public final class Settings {

  private final Map<String, String> environment;
  private final SettingsOrigin origin;
  private final Set<String> read = new HashSet<>();
  private final List<String> problems = new ArrayList<>();
  private final List<String> lines = new ArrayList<>();

  public Settings(Map<String, String> environment) {
    this.environment = environment;
    this.origin = SettingsOrigin.of(environment);
  }

  /** A text; unset or empty gives the fallback, which may be null. */
  public String text(String name, String fallback) {
    var value = raw(name);
    return shown(name, value == null ? fallback : value, value == null);
  }

  public int integer(String name, int fallback, int min, int max) {
    return (int) number(name, fallback, min, max);
  }

  /** A whole number; the unit belongs in the name ({@code …_MS}, {@code …_BYTES}). */
  public long number(String name, long fallback, long min, long max) {
    var value = text(name, Long.toString(fallback));
    var parsed = Numbers.parse(value, min, max);
    if (parsed.isEmpty() && raw(name) != null) {
      problem("%s is '%s'; it takes a whole number from %d to %d".formatted(name, value, min, max));
    }
    return parsed.orElse(fallback);
  }

  /** A boolean: true/false, 1/0, yes/no, on/off in any case. */
  public boolean flag(String name, boolean fallback) {
    var value = raw(name);
    boolean flag =
        switch (value == null ? "" : value.toLowerCase(Locale.ROOT)) {
          case "" -> fallback;
          case "true", "1", "yes", "on" -> true;
          case "false", "0", "no", "off" -> false;
          default -> {
            problem("%s is '%s'; it takes true or false".formatted(name, value));
            yield fallback;
          }
        };
    shown(name, Boolean.toString(flag), value == null);
    return flag;
  }

  /**
   * Whether the service belongs to a restored cell that has not taken over, and so must send
   * nothing outside its home.
   */
  public boolean isRehearsal() {
    return flag("QUEENCELL_REHEARSAL", false);
  }

  /** One of a fixed set of values. */
  public String choice(String name, String fallback, String... accepted) {
    var value = raw(name);
    if (value != null && !Arrays.asList(accepted).contains(value)) {
      problems.add(
          "%s is '%s'; it takes one of %s".formatted(name, value, String.join(", ", accepted)));
      return fallback;
    }
    return shown(name, value == null ? fallback : value, value == null);
  }

  /**
   * A secret, from the variable {@code name} or from the file that {@code name_FILE} names, which
   * wins unless only the other one was written by a person. Blanks belong to it, line ends around
   * it do not. Never shown by {@link #describe()}. Null when neither is set.
   */
  public String secret(String name) {
    var file = raw(name + "_FILE");
    var value = raw(name) == null ? null : environment.get(name);
    if (file == null || (value != null && origin.has(name) && !origin.has(name + "_FILE"))) {
      lines.add("%s = %s".formatted(name, value == null ? "(unset)" : "(set)"));
      return value;
    }
    lines.add("%s_FILE = %s".formatted(name, file));
    try {
      var text = TextFile.secret(Path.of(file));
      if (!text.isBlank()) {
        return text;
      }
      problems.add("%s_FILE names an empty file: %s".formatted(name, file));
    } catch (IOException e) {
      problems.add("%s_FILE can't be read: %s".formatted(name, e));
    }
    return null;
  }

  /** Notes a problem that only a combination of settings shows. */
  public void problem(String text) {
    problems.add(text);
  }

  /**
   * Ends the reading.
   *
   * @throws IllegalStateException naming every problem, a line each
   */
  public void conclude() {
    for (var name : origin.namesBeside(read)) {
      problems.add(name + " is not a setting of this service");
    }
    if (!problems.isEmpty()) {
      var named = problems.stream().map(origin::withLines).toList();
      throw new IllegalStateException("bad settings:\n  " + String.join("\n  ", named));
    }
  }

  /** One line per setting, secrets hidden, defaults marked. */
  public String describe() {
    return String.join("\n", lines);
  }

  private String raw(String name) {
    read.add(name);
    var value = environment.get(name);
    return value == null || value.isBlank() ? null : value.strip();
  }

  private String shown(String name, String value, boolean isDefault) {
    lines.add("%s = %s%s".formatted(name, value, isDefault ? " (default)" : ""));
    return value;
  }
}
