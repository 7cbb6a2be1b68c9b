package dev.queencell.broker.store;

import java.util.Locale;
import java.util.UUID;

/**
 * The address of an {@link Entry}. The table {@code entries} says what space and key are for each
 * kind.
 */
public record EntryKey(UUID tenant, Kind kind, String space, String key) {
  /** What an entry is. */
  public enum Kind {
    KV,
    TIMER,
    QUERY,
    STREAM;

    private final String word = name().toLowerCase(Locale.ROOT);

    /** The name in rows and metrics. */
    public String word() {
      return word;
    }

    public static Kind of(String word) {
      return valueOf(word.toUpperCase(Locale.ROOT));
    }
  }
}
