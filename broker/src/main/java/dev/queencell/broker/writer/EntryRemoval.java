package dev.queencell.broker.writer;

import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import java.util.List;

/** Removes entries that were read beside the writer, but for those that have changed since. */
record EntryRemoval(List<Entry> read) implements Rider {

  @Override
  public List<EntryKey> keys() {
    return read.stream().map(Entry::key).toList();
  }

  @Override
  public void apply(RiderContext context) {
    for (var entry : read) {
      if (context.isCurrent(entry)) {
        context.remove(entry.key());
      }
    }
  }
}
