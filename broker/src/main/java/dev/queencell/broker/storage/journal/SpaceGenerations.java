package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.EntryKey;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * LRU cache that bounds the index lookups in {@code entry_spaces}, the table that totals the
 * entries (key-value pairs, timers and the like) of each space (namespace, queue or partition). A
 * row's index key includes its generation, a coarse time of its last write; the cache holds the one
 * that this session last wrote for each space.
 *
 * <p>The row is deleted with the space's last entry, and the broker does not track whether it
 * exists. A lookup of a missing row would visit all deleted versions that an old snapshot keeps, so
 * the lookup stops at the cached generation. A cache miss costs one full lookup. The only other
 * writer of these rows is a tenant's move between installations. A move waits for the later of
 * their two clocks, so a row that moves back never has a lower generation than before.
 */
final class SpaceGenerations {
  private static final int SPACES_MAX = 4_096;

  /** Versions follow the time in microseconds, so that a generation lasts about 30 ms. */
  private static final long VERSIONS_PER_GENERATION = 30_000;

  /** Least recently used first. */
  private final SequencedMap<EntryKey, Long> written = new LinkedHashMap<>(16, 0.75f, true);

  /** The generation of the sums that a commit writes. */
  static long of(EntryRows rows) {
    return rows.version / VERSIONS_PER_GENERATION;
  }

  /** The lowest generation that the row of a space can have. */
  long last(EntryKey space) {
    return written.getOrDefault(space, 0L);
  }

  void committed(EntryRows rows) {
    for (var space : rows.spaces.keySet()) {
      written.put(space, of(rows));
      if (written.size() > SPACES_MAX) {
        written.pollFirstEntry();
      }
    }
  }
}
