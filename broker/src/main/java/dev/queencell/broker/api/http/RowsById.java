package dev.queencell.broker.api.http;

import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/**
 * Loads the rows of a {@link StoredPage} by id, in batches of bounded size. The ids and sizes of
 * all rows are known in advance. Used by one thread.
 */
public final class RowsById implements StoredPage.Rows {
  /** The heap of a key, with its id and its list slot. */
  private static final long KEY_BYTES = 64;

  /** The id and stored size of a row that a list response will read later. */
  public record Key(UUID id, long bytes) {}

  private final List<Key> keys;
  private final Function<List<UUID>, List<Document>> reader;
  private int position;
  private boolean complete = true;

  /**
   * Starts at the first key.
   *
   * @param reader reads the rows with the given ids that still exist, in the page's order
   */
  public RowsById(List<Key> keys, Function<List<UUID>, List<Document>> reader) {
    this.keys = keys;
    this.reader = reader;
  }

  @Override
  public boolean hasMore() {
    return position < keys.size();
  }

  @Override
  public List<Document> next(long bytesMax) {
    int first = position;
    for (long bytes = 0; hasMore() && bytes < bytesMax; position++) {
      bytes += keys.get(position).bytes;
    }
    var rows = reader.apply(keys.subList(first, position).stream().map(Key::id).toList());
    complete &= rows.size() == position - first;
    return rows;
  }

  @Override
  public long heldBytes() {
    return keys.size() * KEY_BYTES;
  }

  @Override
  public boolean isComplete() {
    return complete;
  }
}
