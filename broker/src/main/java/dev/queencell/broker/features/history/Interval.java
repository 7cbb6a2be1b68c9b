package dev.queencell.broker.features.history;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.storage.QueueCount;
import dev.queencell.broker.storage.QueueCounts;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/**
 * The traffic counters of one time bucket for one grouping key, such as a queue's name, or a sum of
 * several. Also renders them for the statistics responses, with rates over a given number of
 * minutes.
 *
 * @param minute the bucket's first minute, since the epoch
 */
record Interval(String key, int minute, QueueCounts counts) {
  private static final double SECONDS_PER_MINUTE = 60;

  static Interval of(ResultSet row) throws SQLException {
    var counts = new QueueCounts();
    int column = 3;
    for (var count : QueueCount.values()) {
      counts.set(count, row.getLong(column++));
    }
    return new Interval(row.getString(1), row.getInt(2), counts);
  }

  static Interval total(List<Interval> intervals) {
    return intervals.stream().reduce(new Interval("", 0, new QueueCounts()), Interval::plus);
  }

  /** Sorts intervals, and sums those that compare as equal. */
  static List<Interval> summed(List<Interval> intervals, Comparator<Interval> order) {
    var sums = new TreeMap<Interval, Interval>(order);
    intervals.forEach(interval -> sums.merge(interval, interval, Interval::plus));
    return List.copyOf(sums.values());
  }

  static List<Interval> byTime(List<Interval> intervals) {
    return summed(intervals, Comparator.comparingInt(Interval::minute));
  }

  static List<Interval> byKey(List<Interval> intervals) {
    return summed(intervals, Comparator.comparing(Interval::key));
  }

  private Interval plus(Interval other) {
    var sum = counts.copy();
    sum.fold(other.counts);
    return new Interval(key, minute, sum);
  }

  Instant time() {
    return Times.ofMinute(minute);
  }

  /** Begins a point of a series. */
  Document bucket() {
    return Document.of("bucket", time());
  }

  Document traffic(int minutes) {
    return Document.of("pushRequests", counts.get(QueueCount.PUSH_REQUESTS))
        .put("pushMessages", counts.get(QueueCount.PUSH_MESSAGES))
        .put("popMessages", counts.get(QueueCount.POP_MESSAGES))
        .put("popEmpty", counts.get(QueueCount.POP_EMPTY))
        .put("ackRequests", counts.get(QueueCount.ACK_REQUESTS))
        .put("ackSuccess", counts.get(QueueCount.ACK_SUCCESS))
        .put("ackFailed", counts.get(QueueCount.ACK_FAILED))
        .put("failures", counts.get(QueueCount.FAILURES))
        .put("deadLetters", counts.get(QueueCount.DEAD_LETTERS))
        .put("transactions", counts.get(QueueCount.TRANSACTIONS))
        .put("partitionsCreated", counts.get(QueueCount.PARTITIONS_CREATED))
        .put("partitionsDeleted", counts.get(QueueCount.PARTITIONS_DELETED))
        .put("partitionCount", counts.get(QueueCount.PARTITION_COUNT))
        .putAll(lag())
        .put("pushPerSecond", rate(QueueCount.PUSH_MESSAGES, minutes))
        .put("popPerSecond", rate(QueueCount.POP_MESSAGES, minutes))
        .put("ackPerSecond", rate(QueueCount.ACK_SUCCESS, minutes))
        .put("emptyPerSecond", rate(QueueCount.POP_EMPTY, minutes))
        .put("parkedCount", counts.get(QueueCount.PARKED));
  }

  Document throughput(int minutes) {
    return Document.of("timestamp", time())
        .put("ingested", counts.get(QueueCount.PUSH_MESSAGES))
        .put("processed", counts.get(QueueCount.ACK_SUCCESS))
        .put("delivered", counts.get(QueueCount.POP_MESSAGES))
        .put("failed", counts.get(QueueCount.ACK_FAILED))
        .put("deadLettered", counts.get(QueueCount.DEAD_LETTERS))
        .putAll(rates(minutes))
        .putAll(lag());
  }

  Document rates(int minutes) {
    return Document.of("ingestedPerSecond", rate(QueueCount.PUSH_MESSAGES, minutes))
        .put("processedPerSecond", rate(QueueCount.ACK_SUCCESS, minutes));
  }

  private double rate(QueueCount count, int minutes) {
    return counts.get(count) / (minutes * SECONDS_PER_MINUTE);
  }

  boolean hasLag() {
    return counts.get(QueueCount.POPS) > 0;
  }

  double meanLagMs() {
    return (double) counts.get(QueueCount.LAG_MILLIS) / counts.get(QueueCount.POPS);
  }

  /** A lag without samples is null, never 0. */
  Document lag() {
    return Document.of("avgLagMs", hasLag() ? meanLagMs() : null)
        .put("maxLagMs", hasLag() ? counts.get(QueueCount.LAG_MILLIS_MAX) : null);
  }

  Document lagRow(int minutes) {
    return Document.of("queueName", key)
        .put("popCount", counts.get(QueueCount.POPS))
        .putAll(lag())
        .put("bucketMinutes", minutes)
        .put("bucketTime", time());
  }

  Document pushes() {
    return Document.of("timestamp", time()).put("messages", counts.get(QueueCount.PUSH_MESSAGES));
  }

  Document retention() {
    long aged = counts.get(QueueCount.RETENTION_MESSAGES);
    long completed = counts.get(QueueCount.COMPLETED_RETENTION_MESSAGES);
    long evicted = counts.get(QueueCount.EVICTION_MESSAGES);
    return Document.of("retentionMsgs", aged)
        .put("completedRetentionMsgs", completed)
        .put("evictionMsgs", evicted)
        .put("totalMsgs", aged + completed + evicted)
        .put("eventCount", counts.get(QueueCount.RETENTION_EVENTS));
  }
}
