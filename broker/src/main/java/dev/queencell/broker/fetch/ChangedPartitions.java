package dev.queencell.broker.fetch;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.http.Fields;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.writer.Queue;
import dev.queencell.broker.writer.Writer;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.Json;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.node.ObjectNode;

/**
 * Lists the partitions of queues, by name or by their last write, and tells the safe time.
 *
 * <p>The safe time is one microsecond below the time of the open commit. That commit stores it, and
 * every later owner starts its clock above the stored time, whatever its wall clock says. The lists
 * are made afterwards, so they hold every write up to the safe time. Thread-safe.
 */
record ChangedPartitions(WriterCalls calls) {
  private static final Statements SQL = Statements.beside(ChangedPartitions.class);
  private static final int ENTRIES_MAX = 64;
  private static final int PAGE_MAX = 1_000;
  private static final int TEXT_BYTES_MAX = 1_024;

  /** In place of a time: all partitions, by name. */
  private static final long BY_NAME = -1;

  private record Entry(String queue, long sinceMicros, String after, int limit) {
    static Entry read(Fields entry) {
      var text = entry.textOr("", "since", TEXT_BYTES_MAX);
      var since = text.isEmpty() ? Instant.EPOCH : Times.parse(text);
      if (since == null) {
        throw entry.wrong("since", "must be a time such as 2026-01-31T12:00:00Z");
      }
      long micros =
          Math.max(0, TimeUnit.MICROSECONDS.convert(Duration.between(Instant.EPOCH, since)));
      return new Entry(
          entry.text("queue", Limits.NAME_BYTES_MAX),
          text.isEmpty() ? BY_NAME : micros,
          entry.textOr("", "after", TEXT_BYTES_MAX),
          (int) entry.countOr(PAGE_MAX, "limit", 1, PAGE_MAX));
    }
  }

  /** A place in a list; as a text, the cursor of a page. */
  private record Place(long micros, String name) implements Comparable<Place> {
    @Override
    public int compareTo(Place other) {
      return micros == other.micros
          ? name.compareTo(other.name)
          : Long.compare(micros, other.micros);
    }

    String cursor() {
      return Base64.getUrlEncoder()
          .encodeToString((micros + ":" + name).getBytes(StandardCharsets.UTF_8));
    }

    /** The place that an entry starts behind; null for a cursor of no such list. */
    static Place before(Entry entry) {
      if (entry.after().isEmpty()) {
        return new Place(Long.MIN_VALUE, "");
      }
      try {
        var parts =
            new String(Base64.getUrlDecoder().decode(entry.after()), StandardCharsets.UTF_8)
                .split(":", 2);
        long micros = Long.parseLong(parts[0]);
        boolean fits = parts.length == 2 && (micros == BY_NAME) == (entry.sinceMicros() == BY_NAME);
        return fits ? new Place(micros, parts[1]) : null;
      } catch (IllegalArgumentException e) {
        return null;
      }
    }
  }

  private record Row(Place place, UUID id, long lastOffset, long logStart, long writtenMicros) {}

  /**
   * Answers a request.
   *
   * @param rowsMax of all entries together; beyond it, a page has one row
   */
  ObjectNode answer(UUID tenant, Fields body, int rowsMax) {
    var entries =
        body.require("entries").objects("entries", ENTRIES_MAX).stream().map(Entry::read).toList();
    long safeMicros = calls.onWriter(tenant, ChangedPartitions::tellSafeTime);
    var answer =
        Json.object().put("safeTime", Times.text(safeMicros)).put("safeTimeDegraded", false);
    var pages = answer.putArray("entries");
    int rowsLeft = rowsMax;
    for (var entry : entries) {
      var page = page(tenant, entry, Math.clamp(rowsLeft, 1, entry.limit()));
      rowsLeft -= page.get("partitions").size();
      pages.add(page);
    }
    return answer;
  }

  private static long tellSafeTime(Writer writer) {
    long micros = writer.commit.createdAtMicros() - 1;
    writer
        .commit
        .rows()
        .changes
        .add(session -> new Tx(session, SQL).change("tell_safe_time", micros));
    return micros;
  }

  private ObjectNode page(UUID tenant, Entry entry, int limit) {
    var page = Json.object().put("queue", entry.queue()).putNull("next");
    var partitions = page.putArray("partitions");
    var after = Place.before(entry);
    if (after == null) {
      return page.put("error", "BAD_CURSOR");
    }
    var found =
        calls.onQueue(tenant, entry.queue(), queue -> first(queue, entry, after, limit + 1));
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
    return rows.size() > limit ? page.put("next", rows.get(limit - 1).place().cursor()) : page;
  }

  /** One pass over the partitions: an index by time would cost every push. */
  private static List<Row> first(Queue queue, Entry entry, Place after, int count) {
    long sinceMicros = entry.sinceMicros();
    var rows = new TreeMap<Place, Row>();
    for (var partition : queue.partitions.values()) {
      long written = Math.max(partition.createdAtMicros, partition.newestAtMicros);
      var place = new Place(sinceMicros == BY_NAME ? BY_NAME : written, partition.name);
      if (written >= sinceMicros
          && place.compareTo(after) > 0
          && (rows.size() < count || place.compareTo(rows.lastKey()) < 0)) {
        long last = partition.sealedEnd() - 1;
        rows.put(place, new Row(place, partition.uuid(), last, partition.firstOffset, written));
        if (rows.size() > count) {
          rows.pollLastEntry();
        }
      }
    }
    return List.copyOf(rows.values());
  }
}
