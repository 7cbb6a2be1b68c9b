package dev.queencell.broker.journal;

import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The entries that a commit writes and removes, with the change of their spaces' sums. */
public final class EntryRows {
  /** The last state of each key; an entry without a value is removed. */
  final Map<EntryKey, Entry> entries = new LinkedHashMap<>();

  /** By an address without a key. */
  final Map<EntryKey, Growth> spaces = new LinkedHashMap<>();

  long epoch;
  long version;

  record Growth(long entries, long bytes) {
    Growth plus(Growth other) {
      return new Growth(entries + other.entries, bytes + other.bytes);
    }
  }

  /** Writes an entry, or removes one that has no value; its space grows by the two numbers. */
  public void add(Entry entry, int moreEntries, int moreBytes) {
    var key = entry.key();
    entries.put(key, entry);
    if (moreEntries != 0 || moreBytes != 0) {
      spaces.merge(
          new EntryKey(key.tenant(), key.kind(), key.space(), ""),
          new Growth(moreEntries, moreBytes),
          Growth::plus);
    }
  }

  /** Names the commit by a version that no other commit has. */
  public void mark(long epoch, long version) {
    this.epoch = epoch;
    this.version = version;
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  Part part() {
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
    columns.addAll(addresses(spaces.keySet()));
    columns.add(spaces.values().stream().mapToLong(Growth::entries).toArray());
    columns.add(spaces.values().stream().mapToLong(Growth::bytes).toArray());
    columns.add(epoch);
    columns.add(version);
    return new Part("write_entries", columns);
  }

  private static List<Object> addresses(Set<EntryKey> keys) {
    var columns = new ArrayList<Object>();
    columns.add(keys.stream().map(key -> key.tenant().toString()).toArray(String[]::new));
    columns.add(keys.stream().map(key -> key.kind().word()).toArray(String[]::new));
    columns.add(keys.stream().map(EntryKey::space).toArray(String[]::new));
    return columns;
  }
}
