package dev.queencell.broker.features.history;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.TimeRange;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.host.ProcessUse;
import dev.queencell.broker.storage.HistoryTiers;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.HistoryCalls;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Queries the historical statistics and the current contents of queues. History comes from counters
 * per minute, hour or day, never from counting rows. Thread-safe.
 *
 * <p>A query reads the stored counters, and adds those that the broker still holds in memory. If it
 * stores counters between the two reads, a minute would count twice or not at all, so both reads
 * are retried.
 */
public final class Analytics implements AutoCloseable {
  static final Statements SQL = Statements.beside(Analytics.class);

  /** The writer stores a queue's counters once a minute, so a retry is rare. */
  private static final int ATTEMPTS_MAX = 4;

  /** The most intervals in one response; the newest are kept. */
  private static final int INTERVALS_MAX = 100_000;

  final WriterCalls calls;
  final HistoryCalls history;
  final BacklogSampler backlogs;
  final String hostName = ProcessUse.hostName();

  public Analytics(WriterCalls calls) {
    this.calls = calls;
    this.history = new HistoryCalls(calls);
    this.backlogs = new BacklogSampler(calls);
  }

  /**
   * The time range for which a scope's history is exact: the requested one, widened to whole hours
   * or days where the counters have been downsampled to those.
   */
  TimeRange fitted(Scope scope, TimeRange requested) {
    var minutesFrom = Instant.now().minus(HistoryTiers.MINUTES_KEPT);
    if (!requested.from().isBefore(minutesFrom) || requested.to().isBefore(requested.from())) {
      return requested;
    }
    int grainMinutes =
        list(
                "read_grain",
                row -> row.getInt(1),
                requested.fromMinute(),
                requested.toMinute(),
                scope.tenant(),
                scope.queue(),
                scope.namespace(),
                scope.task())
            .stream()
            .findFirst()
            .orElse(1);
    return grainMinutes == 1 ? requested : requested.widened(grainMinutes, minutesFrom);
  }

  /** The counts of a scope, oldest first, by key. */
  List<Interval> intervals(Scope scope, TimeRange window, GroupBy groupBy) {
    var unwritten = history.unwritten(scope);
    var all = new ArrayList<Interval>();
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      var before = unwritten;
      all = new ArrayList<>(written(scope, window, groupBy));
      unwritten = history.unwritten(scope);
      if (unwritten.follows(before)) {
        break;
      }
    }
    for (var counted : unwritten.queues()) {
      if (window.holds(counted.minute())) {
        var queue = counted.queue();
        var key = groupBy.key(queue.name(), queue.namespace(), queue.task());
        all.add(new Interval(key, window.bucketOf(counted.minute()), counted.counts()));
      }
    }
    return Interval.summed(
        all, Comparator.comparingInt(Interval::minute).thenComparing(Interval::key));
  }

  private List<Interval> written(Scope scope, TimeRange window, GroupBy groupBy) {
    return list(
        "read_history",
        Interval::of,
        groupBy.word(),
        window.bucketMinutes(),
        window.fromMinute(),
        window.toMinute(),
        scope.tenant(),
        scope.queue(),
        scope.namespace(),
        scope.task(),
        INTERVALS_MAX);
  }

  /** No rows for a name with U+0000: nothing has such a name, and PostgreSQL refuses the text. */
  <T> List<T> list(String statement, Tx.Row<T> row, Object... parameters) {
    if (Stream.of(parameters).anyMatch(one -> one instanceof String name && name.contains("\0"))) {
      return List.of();
    }
    return calls.read(SQL, tx -> tx.list(statement, row, parameters));
  }

  /** The largest backlog of a scope in each interval that has a sample, oldest first. */
  Map<Instant, Long> backlog(Scope scope, TimeRange window) {
    var largest = new TreeMap<Instant, Long>();
    history
        .backlogChart(scope)
        .byMinute()
        .forEach((minute, total) -> {
          if (window.holds(minute)) {
            largest.merge(Times.ofMinute(window.bucketOf(minute)), total, Math::max);
          }
        });
    return largest;
  }

  /** The queues of a scope together. */
  QueueSums now(Scope scope) {
    var sums = now(scope, GroupBy.ALL).getOrDefault("", new QueueSums());
    if (scope.equals(Scope.of(null))) {
      sums.unloaded = history.unloaded();
    }
    return sums;
  }

  /** The queues of a scope in the order of their keys. */
  Map<String, QueueSums> now(Scope scope, GroupBy groupBy) {
    var sums = new TreeMap<String, QueueSums>();
    for (var activity : history.activity(scope)) {
      var queue = activity.queue();
      var key = groupBy.key(queue.name(), queue.namespace(), queue.task());
      sums.computeIfAbsent(key, _ -> new QueueSums()).add(activity);
    }
    return sums;
  }

  /** Identifies the one broker that serves: this one. */
  Document worker() {
    return Document.of("hostname", hostName).put("workerId", 0);
  }

  @Override
  public void close() {
    backlogs.close();
  }
}
