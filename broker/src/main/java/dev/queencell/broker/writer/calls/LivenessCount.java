package dev.queencell.broker.writer.calls;

import dev.queencell.broker.engine.History;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.admin.QueueViews;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Counts how many of a queue's partitions were written in the last hour, day and week. The
 * constructor counts those in memory, on the writer thread. Then {@link #finish}, on the caller's
 * thread, counts the paged-out ones, in batches.
 */
final class LivenessCount {
  private static final Statements SQL = Statements.beside(LivenessCount.class);
  private static final int STEP_PARTITIONS = 10_000;
  private static final long HOUR_MICROS = TimeUnit.HOURS.toMicros(1);
  private static final long DAY_MICROS = TimeUnit.DAYS.toMicros(1);
  private static final long WEEK_MICROS = TimeUnit.DAYS.toMicros(7);

  private final long queueId;
  private final QueueView view;
  private final boolean hasPagedOut;
  private final long nowMicros;
  private final LongSummaryStatistics writes = new LongSummaryStatistics();
  private long inHour;
  private long inDay;
  private long inWeek;
  private long createdInDay;

  /** The counts of one batch. The next one begins after its last write time and name. */
  private record Step(
      long micros,
      String name,
      long inHour,
      long inDay,
      long inWeek,
      long createdInDay,
      long oldestMicros,
      long newestMicros) {}

  LivenessCount(Queue queue, long nowMicros, Timeline timeline) {
    this.nowMicros = nowMicros;
    queueId = queue.id;
    view = QueueViews.of(queue, timeline);
    hasPagedOut = queue.pagedOut().count() > 0;
    for (var partition : queue.partitions.values()) {
      long age = nowMicros - partition.newestAtMicros();
      inHour += age <= HOUR_MICROS ? 1 : 0;
      inDay += age <= DAY_MICROS ? 1 : 0;
      inWeek += age <= WEEK_MICROS ? 1 : 0;
      createdInDay += nowMicros - partition.createdAtMicros <= DAY_MICROS ? 1 : 0;
      addWrite(partition.newestAtMicros());
    }
  }

  private void addWrite(long micros) {
    if (micros > 0) {
      writes.accept(micros);
    }
  }

  History.Liveness finish(WriterCalls calls) {
    for (var step = hasPagedOut ? read(calls, 0, "") : null;
        step != null;
        step = read(calls, step.micros, step.name)) {
      inHour += step.inHour;
      inDay += step.inDay;
      inWeek += step.inWeek;
      createdInDay += step.createdInDay;
      addWrite(step.oldestMicros);
      addWrite(step.newestMicros);
    }
    return new History.Liveness(
        view.name(),
        view.namespace(),
        view.task(),
        view.partitionCount(),
        inHour,
        inDay,
        inWeek,
        createdInDay,
        writes.getCount() == 0 ? null : calls.timeline().instant(writes.getMin()),
        writes.getCount() == 0 ? null : calls.timeline().instant(writes.getMax()),
        view.pending());
  }

  /** Counts the batch after a position in the order of last write and name; null at the end. */
  private Step read(WriterCalls calls, long micros, String name) {
    SqlFunction<Tx, Optional<Step>> stepAfter =
        tx ->
            tx.one("paged_liveness", Step.class, queueId, micros, name, STEP_PARTITIONS, nowMicros);
    return calls.read(SQL, stepAfter).orElse(null);
  }
}
