package dev.queencell.cell.output;

import java.util.Locale;

/**
 * What a subcommand tells the script that acts on it: lines of {@code NAME=VALUE}, which the
 * function {@code decide} of tools/lib/jars.sh reads. A value with several lines repeats its name.
 */
public final class Decision {
  private final StringBuilder lines = new StringBuilder();

  /** Null and false become an empty value, which a shell tests most easily. */
  public Decision set(String name, Object value) {
    var text = value == null || Boolean.FALSE.equals(value) ? "" : value.toString();
    var upper = name.toUpperCase(Locale.ROOT);
    text.lines().forEach(line -> lines.append(upper).append('=').append(line).append('\n'));
    if (text.isEmpty()) {
      lines.append(upper).append("=\n");
    }
    return this;
  }

  /** A warning, which the script prints. */
  public Decision note(String text) {
    return set("NOTE", text);
  }

  @Override
  public String toString() {
    return lines.toString();
  }
}
