package dev.queencell.broker.features.entries;

import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import java.util.List;

/**
 * A query for stored entries (key-value pairs, timers or stream state) in one space, such as a
 * namespace: by key prefix or listed keys, and by due time. Results are in the byte order of their
 * keys.
 *
 * @param prefix the space, with the prefix of the keys
 * @param after the range begins after this key; empty for none
 * @param keys only these; null for all
 */
public record Range(
    EntryKey prefix, String after, List<String> keys, long dueFromMicros, long dueToMicros) {
  public static Range of(EntryKey prefix, String after) {
    return new Range(prefix, after, null, Long.MIN_VALUE, Entry.NEVER);
  }

  public Range only(List<String> some) {
    return new Range(prefix, after, some, dueFromMicros, dueToMicros);
  }

  public Range dueAfter(long micros) {
    return new Range(prefix, after, keys, micros + 1, dueToMicros);
  }

  public Range dueBy(long micros) {
    return new Range(prefix, after, keys, dueFromMicros, micros);
  }

  /** The full keys for {@code keys}, each once. */
  public List<EntryKey> named() {
    return keys.stream()
        .distinct()
        .sorted()
        .map(key -> new EntryKey(prefix.tenant(), prefix.kind(), prefix.space(), key))
        .toList();
  }
}
