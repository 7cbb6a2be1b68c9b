package dev.queencell.broker.history;

import dev.queencell.broker.history.HistoryReader.DeadLetterCount;
import dev.queencell.broker.history.HistoryReader.GroupBy;
import dev.queencell.broker.history.HistoryReader.Interval;
import dev.queencell.broker.history.HistoryReader.ProcessInterval;
import dev.queencell.broker.history.HistoryReader.Scope;
import dev.queencell.broker.history.HistoryReader.Span;
import dev.queencell.broker.store.PostgresReader;
import dev.queencell.broker.store.QueueCounts;
import dev.queencell.broker.writer.QueueMinutes;
import dev.queencell.broker.writer.QueueMinutes.Unwritten;
import dev.queencell.broker.writer.WriterCalls;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * What happened to queues, and what is in them now. History comes from counts per minute, never
 * from counting rows; answers include what the writer has counted but not written yet. Thread-safe.
 *
 * <p>Reads history beside the writer and adds what it has not written yet. A write between the two
 * readings would make a minute count twice or not at all: then both are done again.
 */
public final class Analytics implements AutoCloseable {
  /**
   * A queue at this moment, by watermark arithmetic.
   *
   * @param leases partitions that are under a live lease of any group
   * @param parked consumers that wait on it
   */
  record QueueNow(
      UUID tenant,
      String queue,
      String namespace,
      String task,
      int partitions,
      long retained,
      long pending,
      long processing,
      long deadLetters,
      int leases,
      int parked) {}

  /**
   * How alive the partitions of a queue are.
   *
   * @param liveHour those written to within the last hour
   * @param oldestWriteAt when the one that was left alone for longest was written last; null
   *     without any
   */
  record Liveness(
      String queue,
      String namespace,
      String task,
      int partitions,
      int liveHour,
      int liveDay,
      int liveWeek,
      int createdDay,
      Instant oldestWriteAt,
      Instant newestWriteAt,
      long pending) {}

  /** What a refresh wrote. */
  record Refreshed(int queues, long partitions) {}

  /** PostgreSQL in its own words. */
  record Postgres(
      Map<String, Object> database,
      List<Map<String, Object>> tables,
      List<Map<String, Object>> activity,
      Map<String, String> settings) {}

  /** The writer writes once a minute: two in a row are chance enough. */
  private static final int ATTEMPTS_MAX = 4;

  private final WriterCalls calls;
  final BacklogHistory backlogs;

  public Analytics(WriterCalls calls) {
    this.calls = calls;
    this.backlogs = new BacklogHistory(calls);
  }

  @Override
  public void close() {
    backlogs.close();
  }

  private record IntervalKey(int minute, String key) implements Comparable<IntervalKey> {
    @Override
    public int compareTo(IntervalKey other) {
      int byTime = Integer.compare(minute, other.minute);
      return byTime != 0 ? byTime : key.compareTo(other.key);
    }
  }

  /** The counts of a scope, oldest first, by key. */
  List<Interval> intervals(Scope scope, Span span, GroupBy key) {
    var unwritten = unwritten(scope);
    List<Interval> written = List.of();
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      written = calls.read(session -> new HistoryReader(session).intervals(scope, span, key));
      var after = unwritten(scope);
      boolean same = after.flushes() == unwritten.flushes();
      unwritten = after;
      if (same) {
        break;
      }
    }
    var all = new TreeMap<IntervalKey, QueueCounts>();
    for (var interval : written) {
      all.put(new IntervalKey(interval.minute(), interval.key()), interval.counts());
    }

    if (span.holds(unwritten.minute())) {
      for (var entry : unwritten.queues()) {
        var place = new IntervalKey(span.intervalOf(unwritten.minute()), keyOf(entry.queue(), key));
        all.computeIfAbsent(place, ignored -> new QueueCounts()).fold(entry.counts());
      }
    }
    var intervals = new ArrayList<Interval>(all.size());
    all.forEach(
        (place, counts) -> intervals.add(new Interval(place.key(), place.minute(), counts)));
    return intervals;
  }

  private Unwritten unwritten(Scope scope) {
    return calls.onWriter(
        scope.tenant(),
        writer -> writer.history.snapshot(queue -> AnalyticsTasks.matches(queue, scope)));
  }

  private static String keyOf(QueueMinutes.Named queue, GroupBy key) {
    return switch (key) {
      case ALL -> "";
      case QUEUE -> queue.name();
      case NAMESPACE -> queue.namespace();
      case TASK -> queue.task();
    };
  }

  /** The queues of a scope. */
  List<QueueNow> now(Scope scope) {
    var all = calls.onWriter(scope.tenant(), writer -> AnalyticsTasks.now(writer, scope));
    all.sort(Comparator.comparing(QueueNow::queue).thenComparing(QueueNow::tenant));
    return all;
  }

  /** The dead letters of a queue; empty when there is no such queue. */
  Optional<List<DeadLetterCount>> deadLetters(
      UUID tenant, String queue, String group, int valuesMax) {
    return calls
        .onWriter(
            tenant,
            writer ->
                Optional.ofNullable(writer.directory.find(tenant, queue)).map(found -> found.id))
        .map(
            id ->
                calls.read(
                    session -> new HistoryReader(session).deadLetters(id, group, valuesMax)));
  }

  /** How alive partitions are, per queue of a scope. */
  List<Liveness> liveness(Scope scope) {
    return calls.onWriter(scope.tenant(), writer -> AnalyticsTasks.liveness(writer, scope));
  }

  /** What the broker used, oldest first. */
  List<ProcessInterval> cell(Span span) {
    calls.term();
    return calls.read(session -> new HistoryReader(session).cell(span));
  }

  Postgres postgres() {
    return calls.read(
        session -> {
          var reader = new PostgresReader(session);
          return new Postgres(
              reader.database(), reader.tables(), reader.activity(), reader.settings());
        });
  }

  /** Writes what is counted so far, though the minute is not over. */
  Refreshed refresh() {
    int queues = calls.onWriter(null, writer -> writer.history.flush());
    backlogs.sample();
    return new Refreshed(queues, calls.term().partitionCount());
  }
}
