package dev.queencell.state.features.move;

import dev.queencell.state.control.Cells;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.JsonNode;

/**
 * Copies a cluster (a tenant's set of queues) from a broker that runs on a backup into a new
 * cluster, with the same steps as a move between cells (installations). The source is disposable,
 * so nothing is undone there. The target's broker records the copy's progress, and refuses a
 * cluster that holds data. A failed call is an {@link IOException}.
 */
public final class RestoreCopy {
  /** What a cluster holds that a restore is to fill. */
  public enum Content {
    /** Nothing, or a copy that was cut off. */
    NOTHING,
    /** A whole copy, from a backup or from another cell. */
    COPY,
    OWN_DATA
  }

  /** Nobody waits for the new cluster, so the copy may take as long as any move. */
  private static final int SECONDS_MAX = 3_600;

  private final Cells.Cell backup;
  private final UUID tenant;

  /** Later moves have higher ids, because those are timestamps too. */
  private final long id = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());

  /**
   * @param brokerUrl of the broker on the backup
   * @param token of that broker
   * @param tenant the cluster's namespace there
   */
  public RestoreCopy(String brokerUrl, String token, UUID tenant) {
    this.backup =
        new Cells.Cell(null, "of the backup", brokerUrl, List.of(), null, null, null, token);
    this.tenant = tenant;
  }

  /** Whether the backup has anything of the cluster. */
  public boolean isInBackup() throws IOException {
    try (var source = new MoveCalls(backup, tenant, id, SECONDS_MAX)) {
      return source.take("inspect").path("holdsData").asBoolean();
    }
  }

  /** Inspects a cluster that has never moved. A copy that lacks only its last step is finished. */
  public static Content contentOf(Cells.Cell cell, UUID tenant) throws IOException {
    JsonNode found;
    try (var target = new MoveCalls(cell, tenant, 1, SECONDS_MAX)) {
      found = target.take("inspect");
    }
    long earlierId = found.path("lastMove").asLong();
    try (var earlier = new MoveCalls(cell, tenant, earlierId, SECONDS_MAX)) {
      if (earlierId != 0 && admits(earlier)) {
        return Content.COPY;
      }
    }
    return found.path("holdsData").asBoolean() ? Content.OWN_DATA : Content.NOTHING;
  }

  /** Fills a cluster that holds nothing. */
  public void fill(Cells.Cell cell, UUID newTenant) throws IOException {
    try (var source = new MoveCalls(backup, tenant, id, SECONDS_MAX);
        var target = new MoveCalls(cell, newTenant, id, SECONDS_MAX)) {
      target.take("expect", source.describe(0));
      var after = source.copyAhead(target, null).get("after").asString();
      source.take("close");
      source.copyRest(target, after);
      if (!admits(target)) {
        throw new IOException("the database of cell %s has lost the copy".formatted(cell.slug()));
      }
    }
  }

  private static boolean admits(MoveCalls target) throws IOException {
    return !target.admitRestored().path("lost").asBoolean(false);
  }
}
