package dev.queencell.broker.features.fetch;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.MissingFeatures;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.LogView;
import dev.queencell.broker.engine.PartitionWrite;
import dev.queencell.broker.engine.PartitionWrite.SortKey;
import dev.queencell.broker.writer.calls.LogCalls;
import dev.queencell.platform.Json;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.node.ObjectNode;

/**
 * Lists the partitions of queues by name or by their last write, for clients that read by offset
 * and poll for changed partitions. The response includes the <em>safe time</em>, up to which no
 * write is missing from the lists.
 *
 * <p>That holds because the lists are built after the safe time is committed to the database.
 * Thread-safe.
 */
record ChangedPartitions(LogCalls logs) {

  private static final int ENTRIES_MAX = 64;
  private static final int PAGE_MAX = 1_000;
  private static final int TEXT_BYTES_MAX = 1_024;

  private record Entry(String queue, long sinceMicros, String after, int limit) {
    static Entry read(Fields entry) {
      MissingFeatures.refuse(entry);
      var text = entry.textOr("", "since", TEXT_BYTES_MAX);
      var since = text.isEmpty() ? Instant.EPOCH : Times.parse(text);
      if (since == null) {
        throw entry.wrong("since", "must be a time such as 2026-01-31T12:00:00Z");
      }
      long micros =
          Math.max(0, TimeUnit.MICROSECONDS.convert(Duration.between(Instant.EPOCH, since)));
      return new Entry(
          entry.text("queue", Limits.NAME_BYTES_MAX),
          text.isEmpty() ? PartitionWrite.BY_NAME : micros,
          entry.textOr("", "after", TEXT_BYTES_MAX),
          (int) entry.countOr(PAGE_MAX, "limit", 1, PAGE_MAX));
    }
  }

  /** Encodes the sort key of a page's last row as the cursor of the next page. */
  private static String cursor(SortKey place) {
    return Base64.getUrlEncoder()
        .encodeToString((place.micros() + ":" + place.name()).getBytes(StandardCharsets.UTF_8));
  }

  /** Decodes the cursor of an entry; null when it is malformed, or belongs to another order. */
  private static SortKey before(Entry entry) {
    if (entry.after().isEmpty()) {
      return new SortKey(Long.MIN_VALUE, "");
    }
    try {
      var parts =
          new String(Base64.getUrlDecoder().decode(entry.after()), StandardCharsets.UTF_8)
              .split(":", 2);
      long micros = Long.parseLong(parts[0]);
      boolean fits =
          parts.length == 2
              && (micros == PartitionWrite.BY_NAME)
                  == (entry.sinceMicros() == PartitionWrite.BY_NAME);
      return fits ? new SortKey(micros, parts[1]) : null;
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  /**
   * Builds the response to a request.
   *
   * @param rowsMax of all entries together; beyond it, a page has one row
   */
  ObjectNode response(UUID tenant, Fields body, int rowsMax) {
    MissingFeatures.refuse(body);
    var entries =
        body.require("entries").objects("entries", ENTRIES_MAX).stream().map(Entry::read).toList();
    long safeMicros = logs.safeTimeMicros(tenant);
    var response =
        Json.object().put("safeTime", Times.text(safeMicros)).put("safeTimeDegraded", false);
    var pages = response.putArray("entries");
    int rowsLeft = rowsMax;
    for (var entry : entries) {
      var page = page(tenant, entry, Math.clamp(rowsLeft, 1, entry.limit()));
      rowsLeft -= page.get("partitions").size();
      pages.add(page);
    }
    return response;
  }

  private ObjectNode page(UUID tenant, Entry entry, int limit) {
    var page = Json.object().put("queue", entry.queue()).putNull("next");
    var partitions = page.putArray("partitions");
    var after = before(entry);
    if (after == null) {
      return page.put("error", "BAD_CURSOR");
    }
    var found = logs.writtenSince(tenant, entry.queue(), entry.sinceMicros(), after, limit + 1);
    if (found.isEmpty()) {
      return page.put("error", LogView.UNKNOWN);
    }
    var rows = found.get();
    for (var row : rows.subList(0, Math.min(limit, rows.size()))) {
      partitions
          .addObject()
          .put("name", row.place().name())
          .put("id", row.id().toString())
          .put("lastOffset", row.lastOffset())
          .put("logStart", row.logStart())
          .put("lastWriteAt", Times.text(row.writtenMicros()));
    }
    return rows.size() > limit ? page.put("next", cursor(rows.get(limit - 1).place())) : page;
  }
}
