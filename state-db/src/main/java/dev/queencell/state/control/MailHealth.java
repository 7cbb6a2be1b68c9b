package dev.queencell.state.control;

import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Tx;
import java.sql.SQLException;
import tools.jackson.databind.node.ObjectNode;

/**
 * Counters of all attempts to send mail, with the last error.
 *
 * @param dropped mails that were rejected permanently, or have failed for a day
 * @param consecutiveFailures failed attempts since the last sent mail, except those of a bad email
 *     address
 * @param lastError may name a recipient, so only operators see it; null before the first failure
 */
public record MailHealth(
    long sent,
    long failedAttempts,
    long dropped,
    long consecutiveFailures,
    String lastError,
    String lastFailedAt) {
  public static MailHealth read(Tx tx) throws SQLException {
    return tx.one("mail/health", MailHealth.class).orElseThrow();
  }

  /** The counts alone, for health checks and metrics. */
  public ObjectNode counts() {
    return Json.object()
        .put("sent", sent)
        .put("failed_attempts", failedAttempts)
        .put("dropped", dropped)
        .put("consecutive_failures", consecutiveFailures);
  }
}
