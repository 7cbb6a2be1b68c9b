package dev.queencell.platform.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads the small text files under {@code /proc} and {@code /sys}. A missing file is empty. */
public final class KernelText {
  private KernelText() {}

  public static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException e) {
      return List.of();
    }
  }

  public static List<String> words(Path file) {
    return List.of(String.join(" ", lines(file)).split(" +", -1));
  }

  /** NaN for a word that is missing or no number, such as {@code max}. */
  public static double number(List<String> words, int index) {
    try {
      return index < words.size() ? Long.parseLong(words.get(index)) : Double.NaN;
    } catch (NumberFormatException e) {
      return Double.NaN;
    }
  }
}
