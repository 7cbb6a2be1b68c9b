package dev.queencell.client;

/** Checks the arguments of the API's calls. */
final class Arguments {
  private Arguments() {}

  static void requireAtLeast(String name, long value, long least) {
    if (value < least) {
      throw new IllegalArgumentException("%s is %d; it must be ≥ %d".formatted(name, value, least));
    }
  }
}
