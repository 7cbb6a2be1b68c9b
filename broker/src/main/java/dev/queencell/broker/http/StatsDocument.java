package dev.queencell.broker.http;

import dev.queencell.http.Json;
import tools.jackson.databind.node.ObjectNode;

/** The counts of a queue's or a partition's messages as answers show them. */
public final class StatsDocument {
  private StatsDocument() {}

  public static ObjectNode of(long retained, long pending, long processing, long deadLetters) {
    return Json.object()
        .put("total", retained)
        .put("pending", pending)
        .put("processing", processing)
        .put("completed", Math.max(0, retained - pending))
        .putNull("failed")
        .put("deadLetter", deadLetters);
  }
}
