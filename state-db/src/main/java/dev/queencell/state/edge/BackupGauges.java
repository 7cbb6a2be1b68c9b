package dev.queencell.state.edge;

import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads what the proxies' metrics say about backups: for how long each cell has gone without one,
 * and which restored clusters are muted.
 *
 * <p>A cell that was never backed up counts from the creation of its oldest real cluster. Finding
 * that cluster reads all of the cell's, so the polls of a minute share one result. Thread-safe.
 */
final class BackupGauges {
  private record Age(String cell, long seconds) {}

  private record Found(List<Age> ages, long atNanos) {}

  private static final long KEPT_NANOS = Duration.ofMinutes(1).toNanos();

  private volatile Found neverBackedUp;

  ObjectNode read(Tx tx) throws SQLException {
    var found = neverBackedUp;
    if (found == null || System.nanoTime() - found.atNanos() > KEPT_NANOS) {
      found = new Found(tx.list("backups/never_taken", Age.class), System.nanoTime());
      neverBackedUp = found;
    }
    var gauges = tx.one("backups/gauges", ObjectNode.class).orElseThrow();
    var ages = gauges.withObjectProperty("age_seconds");
    found.ages().forEach(age -> ages.putIfAbsent(age.cell(), ages.numberNode(age.seconds())));
    return gauges;
  }
}
