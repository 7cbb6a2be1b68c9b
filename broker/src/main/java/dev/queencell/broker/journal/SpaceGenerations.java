package dev.queencell.broker.journal;

import dev.queencell.broker.store.EntryKey;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * The generations in which one journal has last written the sums of spaces.
 *
 * <p>A space's row is deleted with its last entry, and the writer does not know whether the row
 * exists. To find that it does not, a look-up would visit all deleted versions that an old snapshot
 * keeps. So it ends at the generation that is remembered here. A forgotten space costs one whole
 * look-up. Only a move writes such rows beside the journal. Generations follow the time, and a move
 * waits for the later clock, so a row that comes back is not below the one that left.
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
