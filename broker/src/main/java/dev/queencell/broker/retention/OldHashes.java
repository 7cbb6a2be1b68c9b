package dev.queencell.broker.retention;

import dev.queencell.broker.storage.Timeline;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Deletes the expired deduplication keys that are in a table that is never truncated: those of
 * deduplication windows longer than a week, and those that arrived with a tenant from another
 * installation. Each clean-up handles the next page of their partitions. Used by the retention
 * thread.
 */
final class OldHashes {
  private static final Statements SQL = Statements.beside(OldHashes.class);
  private static final int PARTITIONS_MAX = 1_000;
  private static final int STEP_BYTES = 256 * 1024;

  /** Keys outlive their window by this long, in case the window is lengthened again. */
  private static final long GRACE_MICROS = Duration.ofDays(7).toNanos() / 1_000;

  /**
   * A partition, and the time before which its deduplication keys have expired; null when none has.
   */
  private record Partition(long id, Long beforeMicros) {}

  private long afterId;
  private List<Partition> due = List.of();

  /** Takes one step of a bounded number of rows; false when the page is done. */
  boolean step(Connection session, long nowMicros, Timeline timeline, int rowsMax)
      throws SQLException {
    var tx = new Tx(session, SQL);
    if (due.isEmpty()) {
      long endMicros = timeline.storedSince(nowMicros - GRACE_MICROS);
      var page =
          tx.list("old_hashes/partitions", Partition.class, afterId, PARTITIONS_MAX, endMicros);
      afterId = page.size() < PARTITIONS_MAX ? 0 : page.getLast().id();
      due = page.stream().filter(partition -> partition.beforeMicros() != null).toList();
    } else {
      var first = due.getFirst();
      if (tx.number("old_hashes/delete", first.id(), first.beforeMicros(), rowsMax, STEP_BYTES)
          == 0) {
        due = due.subList(1, due.size());
      }
    }
    return !due.isEmpty();
  }
}
