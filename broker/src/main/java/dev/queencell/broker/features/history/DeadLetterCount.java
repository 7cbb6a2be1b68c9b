package dev.queencell.broker.features.history;

import dev.queencell.broker.api.http.Document;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * One row of a queue's dead-letter statistics: the count and size of the dead letters that share a
 * value, such as their consumer group or error signature. Errors that differ only in ids and
 * numbers have one signature, which PostgreSQL stores with each dead letter.
 *
 * @param kind what is grouped by: {@code signature}, {@code group}, {@code retryCount}, {@code
 *     day}, or {@code all}
 * @param oldest null when there are none; so is newest
 * @param kindValues how many different values of this kind there are
 */
record DeadLetterCount(
    String kind,
    String value,
    long n,
    Instant oldest,
    Instant newest,
    long bytes,
    long kindValues) {
  static DeadLetterCount of(ResultSet row) throws SQLException {
    return new DeadLetterCount(
        row.getString(1),
        row.getString(2),
        row.getLong(3),
        instant(row, 4),
        instant(row, 5),
        row.getLong(6),
        row.getLong(7));
  }

  private static Instant instant(ResultSet row, int column) throws SQLException {
    var time = row.getObject(column, OffsetDateTime.class);
    return time == null ? null : time.toInstant();
  }

  /** Summarises a queue's counts, in which the most frequent values of each kind come first. */
  static Document summary(String queue, List<DeadLetterCount> counts, int signaturesMax) {
    var all = ofKind(counts, "all").findFirst().orElseThrow();
    var causes = ofKind(counts, "signature").limit(signaturesMax).toList();
    return Document.of("queue", queue)
        .put("rowsNow", all.n)
        .put("sample", all.n)
        .put("retryCounts", byValue(counts, "retryCount", count -> Integer.valueOf(count.value)))
        .put("groups", byValue(counts, "group", DeadLetterCount::value))
        .put("oldest", all.oldest)
        .put("newest", all.newest)
        .put("avgBytes", all.n == 0 ? null : (double) all.bytes / all.n)
        .put("signatureCount", causes.isEmpty() ? 0 : causes.getFirst().kindValues)
        .rows("signatures", causes, cause -> cause.asShareOf(all))
        .put("byDay", byValue(counts, "day", DeadLetterCount::value));
  }

  private Document asShareOf(DeadLetterCount all) {
    return Document.of("text", value)
        .put("n", n)
        .put("share", (double) n / all.n)
        .put("oldest", oldest)
        .put("newest", newest);
  }

  private static <V extends Comparable<V>> List<Document> byValue(
      List<DeadLetterCount> counts, String kind, Function<DeadLetterCount, V> value) {
    return ofKind(counts, kind)
        .sorted(Comparator.comparing(value))
        .map(count -> Document.of(kind, value.apply(count)).put("n", count.n))
        .toList();
  }

  private static Stream<DeadLetterCount> ofKind(List<DeadLetterCount> counts, String kind) {
    return counts.stream().filter(count -> count.kind.equals(kind));
  }
}
