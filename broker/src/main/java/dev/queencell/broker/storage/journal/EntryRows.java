package dev.queencell.broker.storage.journal;

import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The entries (key-value pairs, timers and the like) that a commit writes or deletes, and the
 * resulting change in the count and size of each space (namespace, queue or partition) that holds
 * them.
 */
public final class EntryRows {
  /** The last state of each key; an entry without a value is removed. */
  final Map<EntryKey, Entry> entries = new LinkedHashMap<>();

  /** The keys that had no row before this commit. */
  final Set<EntryKey> fresh = new HashSet<>();

  /** The growth of each space, under an {@link EntryKey} whose key is empty. */
  final Map<EntryKey, Growth> spaces = new LinkedHashMap<>();

  long epoch;
  long version;

  record Growth(long entries, long bytes) {
    Growth plus(Growth other) {
      return new Growth(entries + other.entries, bytes + other.bytes);
    }
  }

  /**
   * Writes an entry, or removes one that has no value; its space grows by the two numbers.
   *
   * @param moreEntries 1 only if the key has no entry: the journal then stores it without a look-up
   */
  public void add(Entry entry, int moreEntries, int moreBytes) {
    var key = entry.key();
    if (entries.put(key, entry) == null && moreEntries == 1) {
      fresh.add(key);
    }
    if (moreEntries != 0 || moreBytes != 0) {
      spaces.merge(
          new EntryKey(key.tenant(), key.kind(), key.space(), ""),
          new Growth(moreEntries, moreBytes),
          Growth::plus);
    }
  }

  /** Marks the commit with a unique version, by which {@link CommitProbe} finds it. */
  public void mark(long epoch, long version) {
    this.epoch = epoch;
    this.version = version;
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  void addTo(List<Part> parts, SpaceGenerations generations) {
    if (!entries.isEmpty()) {
      parts.add(entriesPart());
    }
    if (!spaces.isEmpty()) {
      parts.add(spacesPart(generations));
    }
  }

  private Part entriesPart() {
    var rows = entries.values();
    var columns = addresses(entries.keySet());
    columns.add(rows.stream().map(row -> row.key().key()).toArray(String[]::new));
    columns.add(rows.stream().mapToLong(Entry::version).toArray());
    columns.add(rows.stream().mapToLong(Entry::createdAtMicros).toArray());
    columns.add(rows.stream().mapToLong(Entry::updatedAtMicros).toArray());
    columns.add(
        rows.stream()
            .map(row -> row.dueAtMicros() == Entry.NEVER ? null : row.dueAtMicros())
            .toArray(Long[]::new));
    columns.add(rows.stream().mapToInt(Entry::bytes).toArray());
    columns.add(rows.stream().map(Entry::attributes).toArray(String[]::new));
    columns.add(rows.stream().map(Entry::value).toArray(byte[][]::new));
    columns.add(rows.stream().map(row -> !fresh.contains(row.key())).toArray(Boolean[]::new));
    columns.add(epoch);
    columns.add(version);
    return new Part("write_entries", columns);
  }

  private Part spacesPart(SpaceGenerations generations) {
    var columns = addresses(spaces.keySet());
    columns.add(spaces.values().stream().mapToLong(Growth::entries).toArray());
    columns.add(spaces.values().stream().mapToLong(Growth::bytes).toArray());
    columns.add(spaces.keySet().stream().mapToLong(generations::last).toArray());
    columns.add(SpaceGenerations.of(this));
    return new Part("write_entry_spaces", columns);
  }

  private static List<Object> addresses(Set<EntryKey> keys) {
    var columns = new ArrayList<Object>();
    columns.add(keys.stream().map(key -> key.tenant().toString()).toArray(String[]::new));
    columns.add(keys.stream().map(key -> key.kind().word()).toArray(String[]::new));
    columns.add(keys.stream().map(EntryKey::space).toArray(String[]::new));
    return columns;
  }
}
