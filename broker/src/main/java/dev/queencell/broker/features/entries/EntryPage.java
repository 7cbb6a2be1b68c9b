package dev.queencell.broker.features.entries;

import dev.queencell.broker.storage.Entry;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.function.Function;
import tools.jackson.databind.node.ObjectNode;

/**
 * One page of stored entries (key-value pairs, timers or stream state): the first entries of a
 * {@link Range}, read from one snapshot.
 *
 * @param rest the next entry, or all remaining ones if the range lists its keys; empty when the
 *     range ends with the page
 * @param bytes the part of the page's size limit that is used
 */
public record EntryPage(List<Entry> entries, List<Entry> rest, long bytes) {
  public static final int ROWS_DEFAULT = 100;
  public static final int ROWS_MAX = 1_000;
  public static final long BYTES_MAX = 4L * 1024 * 1024;

  /** The page of entries that are in memory. */
  public static EntryPage of(List<Entry> all, long bytesMax) {
    long bytes = 0;
    int fit = 0;
    while (fit < all.size() && bytes + all.get(fit).bytes() <= bytesMax) {
      bytes += all.get(fit++).bytes();
    }
    return new EntryPage(
        all.subList(0, fit), all.stream().skip(fit).map(Entry::withoutValue).toList(), bytes);
  }

  public boolean truncated() {
    return !rest.isEmpty();
  }

  /** The fields {@code rows}, {@code truncated} and {@code nextAfter}. */
  public ObjectNode document(Function<Entry, ObjectNode> documentOf) {
    var document = Json.object();
    document.putArray("rows").addAll(entries.stream().map(documentOf).toList());
    return document
        .put("truncated", truncated())
        .put("nextAfter", truncated() && !entries.isEmpty() ? entries.getLast().key().key() : null);
  }
}
