package dev.queencell.broker.features.traces;

import dev.queencell.broker.api.http.Page;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;

/**
 * A page of a tenant's trace names, the most recently used first. A tenant may have a few names
 * with millions of traces, or millions of names, so nothing is counted without a bound.
 *
 * @param total the number of names; beyond {@link #NAMES_COUNTED}, a lower bound that exceeds the
 *     page's end if there is a next page
 */
record TraceNames(List<Name> names, long total) {
  static final int NAMES_COUNTED = 1_000;

  /** A name's counts cover so many of its newest traces. */
  static final int TRACES_COUNTED = 10_000;

  /** The search for a page's names reads this many times more rows in each round. */
  private static final int WIDENING = 8;

  private static final long ROWS_MAX = 1_000_000;

  record Name(String name, long traces, long messages, long lastMicros) {}

  private record Some(long counted, List<String> page) {}

  static TraceNames read(Tx tx, UUID tenant, Page page) throws SQLException {
    int countedMax = Math.max(NAMES_COUNTED, page.offset() + page.limit() + 1);
    Tx.Row<Some> reader =
        row -> new Some(row.getLong(1), List.of((String[]) row.getArray(2).getArray()));
    var some =
        tx.one("names/some", reader, tenant, countedMax, page.limit(), page.offset()).orElseThrow();
    var names = some.counted < countedMax ? some.page : recent(tx, tenant, page);
    return new TraceNames(
        tx.list("names/count", Name.class, names.toArray(String[]::new), tenant, TRACES_COUNTED),
        some.counted);
  }

  /** Finds a page that is known to be full in the newest traces. */
  private static List<String> recent(Tx tx, UUID tenant, Page page) throws SQLException {
    for (long rows = page.offset() + page.limit() + 1L; ; rows *= WIDENING) {
      var names =
          tx.list(
              "names/recent",
              String.class,
              tenant,
              Math.min(rows, ROWS_MAX),
              page.limit(),
              page.offset());
      if (names.size() == page.limit() || rows >= ROWS_MAX) {
        return names;
      }
    }
  }
}
