package dev.queencell.api.plan;

import dev.queencell.platform.Json;
import tools.jackson.databind.JsonNode;

/**
 * The running count of the messages that a tenant's recurring (cron-like) schedules have created.
 * The broker counts them, the proxy passes the count on, and the tenant-state service bills its
 * increase, so a lost or repeated report is harmless.
 *
 * @param sinceMicros when the count began; a later value means that it was reset
 */
public record ScheduledRuns(long sinceMicros, long total) {
  /** Reads what {@link #toJson} wrote; null for anything else. */
  public static ScheduledRuns of(JsonNode json) {
    if (json == null) {
      return null;
    }
    long sinceMicros = json.path("since_micros").longValue(-1);
    long total = json.path("total").longValue(-1);
    return sinceMicros < 0 || total < 0 ? null : new ScheduledRuns(sinceMicros, total);
  }

  public JsonNode toJson() {
    return Json.snakeCase().valueToTree(this);
  }
}
