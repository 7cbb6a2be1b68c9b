package dev.queencell.broker.storage;

import java.util.Comparator;
import java.util.Locale;
import java.util.UUID;

/**
 * The primary key of an {@link Entry}, a stored key-value pair, timer or the like. {@code space}
 * groups a tenant's entries, for example by namespace or queue; the table {@code entries} documents
 * space and key for each kind.
 */
public record EntryKey(UUID tenant, Kind kind, String space, String key)
    implements Comparable<EntryKey> {
  private static final Comparator<EntryKey> ORDER =
      Comparator.comparing(EntryKey::key)
          .thenComparing(EntryKey::space)
          .thenComparing(EntryKey::kind)
          .thenComparing(EntryKey::tenant);

  /**
   * The feature that a stored entry belongs to: key-value state, timers, streams, SQS or schedules.
   */
  public enum Kind {
    KV,
    TIMER,
    QUERY,
    STREAM,
    /** A deduplication id of a FIFO queue, or the name of a queue that was just deleted. */
    SQS,
    /** The totals of a tenant's schedules, as JSON in the attributes. The space is empty. */
    SCHEDULES;

    private final String word = name().toLowerCase(Locale.ROOT);

    /** The name in rows and metrics. */
    public String word() {
      return word;
    }

    public static Kind of(String word) {
      return valueOf(word.toUpperCase(Locale.ROOT));
    }
  }

  /** Being comparable keeps a hash map fast when a client chooses keys with one hash code. */
  @Override
  public int compareTo(EntryKey other) {
    return ORDER.compare(this, other);
  }
}
