package dev.queencell.api.plan;

import dev.queencell.platform.Json;
import tools.jackson.databind.JsonNode;

/**
 * How many messages a tenant's schedules have made. The broker counts them, the proxy passes the
 * count on, and the tenant state bills its rise, so a report may be lost or repeated.
 *
 * @param sinceMicros when the count began; a later value means that it has begun anew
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
