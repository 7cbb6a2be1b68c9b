package dev.queencell.broker.fetch;

import java.util.List;

/**
 * The body of a fetch.
 *
 * @param waitMs 0: answer at once
 * @param bytesMax of the records of all entries
 */
record FetchRequest(List<Entry> entries, int waitMs, int bytesMax) {
  private static final int ENTRIES_MAX = 1_024;
  private static final int WAIT_MS_MAX = 30_000;
  private static final int ENTRY_BYTES_DEFAULT = 1024 * 1024;
  private static final int BYTES_MAX = 8 * 1024 * 1024;

  record Entry(String queue, String partition, long offset, int bytesMax) {
    static Entry read(Fields entry) {
      return new Entry(
          entry.queue(),
          entry.partition(),
          entry.number("offset"),
          entry.clamped("maxBytes", ENTRY_BYTES_DEFAULT, 1, BYTES_MAX));
    }
  }

  static FetchRequest read(Fields body) {
    var entries = body.entries(ENTRIES_MAX).stream().map(Entry::read).toList();
    int waitMs = body.clamped("maxWaitMs", 0, 0, WAIT_MS_MAX);
    boolean waits = body.clamped("minBytes", 1, 0, 1) > 0 && !entries.isEmpty();
    return new FetchRequest(
        entries, waits ? waitMs : 0, body.clamped("maxBytes", BYTES_MAX, 1, BYTES_MAX));
  }
}
