package dev.queencell.broker.history;

import dev.queencell.broker.engine.ProcessUse;
import dev.queencell.broker.engine.Scope;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.Window;
import dev.queencell.broker.writer.Queue;
import dev.queencell.broker.writer.QueueMinutes;
import dev.queencell.broker.writer.Writer;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.sql.Statements;
import dev.queencell.http.sql.Tx;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The history and the present contents of queues. History comes from counts per minute, never from
 * counting rows; answers include what the writer has counted but not written yet. Thread-safe.
 *
 * <p>Reads history beside the writer and adds what it has not written yet. A write between the two
 * readings would make a minute count twice or not at all: then both are done again.
 */
public final class Analytics implements AutoCloseable {
  private static final Statements SQL = Statements.beside(Analytics.class);

  /** The writer writes a queue's counts once a minute, so a repetition is rare. */
  private static final int ATTEMPTS_MAX = 4;

  /** Intervals of one answer; of more, the newest. */
  private static final int INTERVALS_MAX = 100_000;

  final WriterCalls calls;
  final BacklogHistory backlogs;
  final String hostName = ProcessUse.hostName();

  public Analytics(WriterCalls calls) {
    this.calls = calls;
    this.backlogs = new BacklogHistory(calls);
  }

  /** The counts of a scope, oldest first, by key. */
  List<Interval> intervals(Scope scope, Window window, GroupBy groupBy) {
    var unwritten = unwritten(scope);
    var all = new ArrayList<Interval>();
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      var before = unwritten;
      all = new ArrayList<>(written(scope, window, groupBy));
      unwritten = unwritten(scope);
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

  private List<Interval> written(Scope scope, Window window, GroupBy groupBy) {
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

  <T> List<T> list(String statement, Tx.Row<T> row, Object... parameters) {
    return calls.read(SQL, tx -> tx.list(statement, row, parameters));
  }

  private QueueMinutes.Unwritten unwritten(Scope scope) {
    return calls.onWriter(scope.tenant(), writer -> writer.history.snapshot(in(scope)));
  }

  /** The queues of a scope together. */
  QueueSums now(Scope scope) {
    return now(scope, GroupBy.ALL).getOrDefault("", new QueueSums());
  }

  /** The queues of a scope in the order of their keys. */
  Map<String, QueueSums> now(Scope scope, GroupBy groupBy) {
    return calls.onWriter(
        scope.tenant(),
        writer -> {
          var sums = new TreeMap<String, QueueSums>();
          for (var queue : queues(writer, scope).toList()) {
            var key = groupBy.key(queue.key.name(), queue.namespace, queue.task);
            sums.computeIfAbsent(key, _ -> new QueueSums()).add(queue);
          }
          return sums;
        });
  }

  /** Reads a value of each queue of a scope on the writer's thread. */
  <T> List<T> ofEach(Scope scope, BiFunction<Writer, Queue, T> value) {
    return calls.onWriter(
        scope.tenant(),
        writer -> queues(writer, scope).map(queue -> value.apply(writer, queue)).toList());
  }

  private static Stream<Queue> queues(Writer writer, Scope scope) {
    var queues =
        scope.tenant() == null
            ? writer.directory.queues()
            : writer.directory.queuesOf(scope.tenant());
    return queues.stream().filter(in(scope));
  }

  private static Predicate<Queue> in(Scope scope) {
    return queue -> scope.holds(queue.key.tenant(), queue.key.name(), queue.namespace, queue.task);
  }

  /** Names the one broker that serves: this one. */
  Document worker() {
    return Document.of("hostname", hostName).put("workerId", 0);
  }

  @Override
  public void close() {
    backlogs.close();
  }
}
