package dev.queencell.broker.storage.journal;

import static dev.queencell.broker.storage.journal.Part.ints;
import static dev.queencell.broker.storage.journal.Part.longs;

import dev.queencell.broker.storage.Rows.CopyRow;
import dev.queencell.broker.storage.Rows.OpenKey;
import dev.queencell.broker.storage.Rows.OpenRow;
import dev.queencell.broker.storage.Rows.RateRow;
import dev.queencell.broker.storage.Rows.RetryRow;
import java.util.ArrayList;
import java.util.List;

/**
 * A commit's changes to open messages (delivered or deferred, but not completed) and to the retry
 * and rate-limit columns of cursors (consumer groups' positions in partitions), in the order in
 * which they are written. Each change is committed with its cursor, so checking the cursor resolves
 * a commit whose outcome is unknown.
 */
public final class OpenRows {
  /** Before the new rows: a seek and a pop may close and open one offset in the same commit. */
  public final List<OpenKey> closed = new ArrayList<>();

  public final List<OpenRow> opened = new ArrayList<>();

  /** An update leaves the row's copy of the message unchanged. */
  public final List<OpenRow> changed = new ArrayList<>();

  public final List<CopyRow> copies = new ArrayList<>();
  public final List<RateRow> rates = new ArrayList<>();
  public final List<RetryRow> retries = new ArrayList<>();

  /** Adds the statements, which follow those of the cursors. */
  void addTo(List<Part> parts) {
    if (!closed.isEmpty()) {
      parts.add(
          Part.of(
              "open_messages/delete",
              longs(closed, OpenKey::partitionId),
              longs(closed, OpenKey::groupId),
              longs(closed, OpenKey::offset)));
    }
    if (!opened.isEmpty()) {
      var columns = changingColumns(opened);
      columns.add(longs(opened, OpenRow::keyHigh));
      columns.add(longs(opened, OpenRow::keyLow));
      columns.add(longs(opened, OpenRow::createdAtMicros));
      columns.add(longs(opened, OpenRow::openedAtMicros));
      parts.add(new Part("open_messages/insert", columns));
    }
    if (!changed.isEmpty()) {
      parts.add(new Part("open_messages/update", changingColumns(changed)));
    }
    if (!copies.isEmpty()) {
      parts.add(
          Part.of(
              "open_messages/copy",
              longs(copies, CopyRow::partitionId),
              longs(copies, CopyRow::groupId),
              longs(copies, CopyRow::offset),
              copies.stream().map(CopyRow::frame).toArray(byte[][]::new)));
    }
    if (!retries.isEmpty()) {
      parts.add(
          Part.of(
              "open_messages/retries",
              longs(retries, RetryRow::partitionId),
              longs(retries, RetryRow::groupId),
              ints(retries, RetryRow::unanswered),
              longs(retries, RetryRow::singlyUpTo),
              retries.stream().map(RetryRow::singlyAfterFailure).toArray(Boolean[]::new),
              longs(retries, RetryRow::retryAtMicros)));
    }
    if (!rates.isEmpty()) {
      parts.add(
          Part.of(
              "open_messages/rates",
              longs(rates, RateRow::partitionId),
              longs(rates, RateRow::groupId),
              rates.stream().map(RateRow::log).toArray(byte[][]::new)));
    }
  }

  private static List<Object> changingColumns(List<OpenRow> rows) {
    var leased = new boolean[rows.size()];
    var alone = new boolean[rows.size()];
    for (int i = 0; i < leased.length; i++) {
      leased[i] = rows.get(i).leased();
      alone[i] = rows.get(i).alone();
    }
    return new ArrayList<>(
        List.of(
            longs(rows, OpenRow::partitionId),
            longs(rows, OpenRow::groupId),
            longs(rows, OpenRow::offset),
            longs(rows, OpenRow::leaseHigh),
            longs(rows, OpenRow::leaseLow),
            leased,
            longs(rows, OpenRow::leasedAtMicros),
            longs(rows, OpenRow::dueAtMicros),
            ints(rows, OpenRow::deliveries),
            ints(rows, OpenRow::failures),
            longs(rows, OpenRow::firstDeliveredMicros),
            longs(rows, row -> row.deferred() ? row.dueAtMicros() : 0),
            ints(rows, OpenRow::unanswered),
            ints(rows, OpenRow::leaseSize),
            alone));
  }
}
