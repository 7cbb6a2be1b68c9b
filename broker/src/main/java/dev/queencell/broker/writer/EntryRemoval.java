package dev.queencell.broker.writer;

import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import java.util.List;

/** Removes entries that were read beside the writer, but for those that have changed since. */
public record EntryRemoval(List<Entry> read) implements Rider {

  @Override
  public List<EntryKey> keys() {
    return read.stream().map(Entry::key).toList();
  }

  @Override
  public void apply(Writer writer) {
    for (var entry : read) {
      if (writer.entries.isCurrent(entry)) {
        writer.entries.remove(entry.key());
      }
    }
  }
}
