package dev.queencell.loader.measure;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * Fills the placeholders of a text template with the values of a JSON object. {@code {verdict}} is
 * a value as it is, and {@code {latencyMs/p99:10.2f}} is a nested value in a format of {@link
 * String#format}.
 */
public final class Template {
  private static final Pattern FIELD = Pattern.compile("\\{([\\w/]+)(?::([^}]+))?}");

  private Template() {}

  /** A fraction that the object lacks is shown as 0. */
  public static String fill(JsonNode values, String template) {
    return FIELD.matcher(template).replaceAll(f -> show(values.at("/" + f.group(1)), f.group(2)));
  }

  private static String show(JsonNode value, String named) {
    var format = named == null ? "%s" : "%" + named;
    Object argument = format.endsWith("f") ? value.asDouble(0) : value.asString("");
    return Matcher.quoteReplacement(String.format(Locale.ROOT, format, argument));
  }
}
