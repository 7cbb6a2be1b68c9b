package dev.queencell.state.move;

import dev.queencell.state.control.Cells;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;

/**
 * Copies a cluster (a tenant's set of queues) from a broker that runs on a backup into a new
 * cluster, with the same steps as a move between cells (installations). The source is disposable,
 * so nothing is undone there. The target's broker records the copy's progress, and refuses a
 * cluster that holds data. A failed call is an {@link IOException}.
 */
public final class RestoreCopy {
  /** Nobody waits for the new cluster, so the copy may take as long as any move. */
  private static final int SECONDS_MAX = 3_600;

  private final Cells.Cell backup;
  private final UUID tenant;

  /** Later moves have higher ids, because those are timestamps too. */
  private final long id = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());

  /**
   * @param brokerUrl of the broker on the backup
   * @param tenant the cluster's namespace there
   */
  public RestoreCopy(String brokerUrl, UUID tenant) {
    this.backup =
        new Cells.Cell(null, "of the backup", brokerUrl, List.of(), null, null, null, null);
    this.tenant = tenant;
  }

  /** Whether the backup has anything of the cluster. */
  public boolean isInBackup() throws IOException {
    try (var source = new MoveCalls(backup, tenant, id, SECONDS_MAX)) {
      return source.take("inspect").path("holdsData").asBoolean();
    }
  }

  /**
   * Fills a cluster that has never moved.
   *
   * @param prepare runs while the cluster is empty and blocked
   * @return false if an earlier copy has filled the cluster; that one is finished instead
   */
  public boolean fill(Cells.Cell cell, UUID newTenant, Runnable prepare) throws IOException {
    try (var source = new MoveCalls(backup, tenant, id, SECONDS_MAX);
        var target = new MoveCalls(cell, newTenant, id, SECONDS_MAX)) {
      long earlierId = target.take("inspect").path("lastMove").asLong();
      try (var earlier = new MoveCalls(cell, newTenant, earlierId, SECONDS_MAX)) {
        if (earlierId != 0 && admits(earlier)) {
          return false;
        }
      }
      target.take("expect", source.describe(0));
      prepare.run();
      var after = source.copyAhead(target, null).get("after").asString();
      source.take("close");
      source.copyRest(target, after);
      if (!admits(target)) {
        throw new IOException("the database of cell %s has lost the copy".formatted(cell.slug()));
      }
      return true;
    }
  }

  private static boolean admits(MoveCalls target) throws IOException {
    return !target.take("admit").path("lost").asBoolean(false);
  }
}
