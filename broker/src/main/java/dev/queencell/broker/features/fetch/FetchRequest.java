package dev.queencell.broker.features.fetch;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.IgnoredFields;
import dev.queencell.broker.api.http.MissingFeatures;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.LogView.Entry;
import dev.queencell.broker.engine.PushItem;
import java.util.List;

/**
 * The parsed body of a fetch, which reads messages from given offsets of partitions.
 *
 * @param waitMs how long to wait for messages; 0 responds at once
 * @param bytesMax of the messages of all requested partitions together
 */
record FetchRequest(List<Entry> entries, int waitMs, int bytesMax, int bodyBytes) {
  private static final int ENTRIES_MAX = 1_024;
  private static final int WAIT_MS_MAX = 30_000;
  private static final int ENTRY_BYTES_DEFAULT = 1024 * 1024;
  private static final int BYTES_MAX = 8 * 1024 * 1024;

  private static Entry entry(Fields entry) {
    MissingFeatures.refuse(entry);
    var partitionId = entry.textOr("", "partitionId", Limits.NAME_BYTES_MAX);
    return new Entry(
        entry.text("queue", Limits.NAME_BYTES_MAX),
        partitionOf(entry),
        partitionId.isEmpty() ? null : partitionId,
        entry.require("offset").countOr(0, "offset", 0, Long.MAX_VALUE),
        (int) entry.countOr(ENTRY_BYTES_DEFAULT, "maxBytes", 1, BYTES_MAX));
  }

  /** The number 3 names the partition "3". */
  private static String partitionOf(Fields entry) {
    if (entry.has("partition") && Fields.numberOf(entry.raw("partition")) != null) {
      return entry.raw("partition").text();
    }
    var name = entry.textOr("", "partition", Limits.NAME_BYTES_MAX);
    return name.isEmpty() ? PushItem.DEFAULT_PARTITION : name;
  }

  static FetchRequest read(byte[] bytes, IgnoredFields ignored) {
    var body = Fields.of(bytes);
    MissingFeatures.refuse(body);
    var entries =
        body.require("entries").objects("entries", ENTRIES_MAX).stream()
            .map(FetchRequest::entry)
            .toList();
    int waitMs = (int) body.countOr(0, "maxWaitMs", 0, WAIT_MS_MAX);
    boolean waits = body.countOr(1, "minBytes", 0, 1) > 0 && !entries.isEmpty();
    int bytesMax = (int) body.countOr(BYTES_MAX, "maxBytes", 1, BYTES_MAX);
    body.reportUnread(ignored);
    return new FetchRequest(entries, waits ? waitMs : 0, bytesMax, bytes.length);
  }
}
