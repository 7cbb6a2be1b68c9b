package dev.queencell.platform.sql;

import java.time.Instant;
import tools.jackson.databind.node.ObjectNode;

/**
 * The last observed state of the PostgreSQL primary, for a service's health report.
 *
 * @param address host and port from the settings; null before the first session
 * @param timeline 0 when the server withholds it
 * @param switches how often this process followed a promotion
 * @param lastSwitchAt null before the first switch
 * @param synchronous whether commits wait for a standby
 * @param replicas how many standbys and other receivers stream from the primary
 * @param clockOffsetMs how far the server's clock is ahead of this machine's
 * @param unreachable why the last search found no primary; null when it found one
 * @param unwritable why the last commit was not confirmed; null when it was
 */
public record PrimaryStatus(
    String address,
    long timeline,
    long switches,
    Instant lastSwitchAt,
    boolean synchronous,
    int replicas,
    DatabaseAges ages,
    long clockOffsetMs,
    String unreachable,
    String unwritable) {

  static final String NOT_SYNCHRONOUS =
      "the primary has replicas and none is synchronous: a failover loses the last commits";

  /** Adds the fields to a health response for operators; they name internal addresses. */
  public void addTo(ObjectNode health) {
    if (unreachable != null || unwritable != null) {
      health.put("reason", unreachable == null ? unwritable : unreachable);
    }
    if (address != null) {
      health
          .putObject("primary")
          .put("address", address)
          .put("timeline", timeline)
          .put("switches", switches)
          .put("lastSwitchAt", lastSwitchAt == null ? null : lastSwitchAt.toString())
          .put("synchronous", synchronous)
          .put("replicas", replicas)
          .set("ages", ages.json());
    }
    if (replicas > 0 && !synchronous) {
      health.put("warning", NOT_SYNCHRONOUS);
    }
  }
}
