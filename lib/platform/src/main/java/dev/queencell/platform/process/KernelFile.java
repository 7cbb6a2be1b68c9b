package dev.queencell.platform.process;

import dev.queencell.platform.Numbers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * Parses the text formats of the files in {@code /proc} and of control groups. A file that is
 * missing or unreadable reads as empty.
 */
public final class KernelFile {
  private static final Pattern BETWEEN_WORDS = Pattern.compile("[:\\s]+");
  private static final Pattern NUMBER = Pattern.compile("-?\\d+");

  private KernelFile() {}

  public static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException e) {
      return List.of();
    }
  }

  public static String firstLine(Path file) {
    var lines = lines(file);
    return lines.isEmpty() ? "" : lines.getFirst();
  }

  public static List<String> words(Path file) {
    return List.of(String.join(" ", lines(file)).split(" +", -1));
  }

  /** NaN for a word that is missing or no number, such as {@code max}. */
  public static double number(List<String> words, int index) {
    var number = index < words.size() ? parse(words.get(index)) : OptionalLong.empty();
    return number.isPresent() ? number.getAsLong() : Double.NaN;
  }

  /** A file with one number; {@code max} and anything else that is none reads as empty. */
  public static OptionalLong number(Path file) {
    return parse(firstLine(file));
  }

  /** Lines {@code key number} or {@code key: number unit}. */
  public static Map<String, Long> keyed(Path file) {
    var numbers = new HashMap<String, Long>();
    for (var line : lines(file)) {
      var words = BETWEEN_WORDS.split(line, 3);
      if (words.length > 1 && NUMBER.matcher(words[1]).matches()) {
        parse(words[1]).ifPresent(n -> numbers.put(words[0], n));
      }
    }
    return numbers;
  }

  public static OptionalLong get(Map<String, Long> numbers, String key) {
    var value = numbers.get(key);
    return value == null ? OptionalLong.empty() : OptionalLong.of(value);
  }

  /** The totals {@code some … total=N} of the pressure files that are there. */
  public static Map<String, Long> pressureMicros(Path folder) {
    var totals = new HashMap<String, Long>();
    for (var resource : List.of("cpu", "memory", "io")) {
      for (var line : lines(folder.resolve(resource + ".pressure"))) {
        int total = line.indexOf("total=");
        if (line.startsWith("some ") && total > 0) {
          parse(line.substring(total + "total=".length())).ifPresent(n -> totals.put(resource, n));
        }
      }
    }
    return totals;
  }

  private static OptionalLong parse(String text) {
    return Numbers.parse(text.strip(), Long.MIN_VALUE, Long.MAX_VALUE);
  }
}
