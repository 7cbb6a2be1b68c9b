package dev.queencell.state.features.watch;

import java.util.HashMap;
import java.util.Map;

/**
 * A snapshot of named metric values. An unknown value is NaN, as is everything computed from it.
 */
final class Reading {
  private final Map<String, Double> values = new HashMap<>();

  void put(String name, double value) {
    values.put(name, value);
  }

  double get(String name) {
    return values.getOrDefault(name, Double.NaN);
  }

  /** The growth of a counter; unknown when the counter fell, because its process restarted. */
  double since(Reading before, String name) {
    double growth = get(name) - before.get(name);
    return growth < 0 ? Double.NaN : growth;
  }

  /** The number in a text, or NaN. */
  static double number(String text) {
    try {
      return Double.parseDouble(text);
    } catch (NumberFormatException e) {
      return Double.NaN;
    }
  }
}
