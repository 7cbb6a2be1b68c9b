package dev.queencell.loader.run;

import dev.queencell.client.PushStatus;
import dev.queencell.client.QueenStatusException;
import dev.queencell.loader.account.Column;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.measure.Series;
import dev.queencell.loader.payload.Stamp;

/**
 * One push of a load, from the moment that it is sent: a batch of messages to one partition.
 * Records their outcome in the run's delivery tracker and its counts and latencies.
 *
 * @param base the first sequence number, as the tracker issued it
 */
record Push(Bench bench, int tenant, int partition, long base, long dueNanos, long sentNanos) {
  /**
   * Records the loader's lateness, and fills in the part of a stamp that the messages share.
   *
   * @param readyNanos when nothing but the loader itself kept the push back any more
   */
  void leave(long readyNanos, Stamp stamp) {
    var meter = bench.meter;
    meter.time(Series.LATENESS, sentNanos - readyNanos, dueNanos);
    stamp.run = bench.run;
    stamp.tenant = tenant;
    stamp.partition = partition;
    stamp.base = base;
    stamp.scheduledMicros = (dueNanos - meter.window.runStartNanos) / 1000;
    stamp.sentMicros = (sentNanos - meter.window.runStartNanos) / 1000;
  }

  /** Records a response's latency; returns its instant. */
  long confirmed() {
    long now = bench.now();
    bench.meter.time(Series.PUSH, now - dueNanos, dueNanos);
    bench.meter.time(Series.PUSH_FROM_SEND, now - sentNanos, dueNanos);
    return now;
  }

  void accepted(long sequence, PushStatus status, long nowNanos) {
    bench.tracker.accept(tenant, partition, sequence);
    bench.meter.count(Counter.ACCEPTED, 1, nowNanos);
    bench.meter.achieve(Counter.ACCEPTED, dueNanos, nowNanos);
    if (status == PushStatus.BUFFERED) {
      bench.tracker.tenant(tenant).counts.add(Column.BUFFERED, 1);
    }
  }

  /**
   * Counts messages as failed; the cause, which may be null, distinguishes an enforced quota or
   * rate limit.
   */
  void failed(int messages, Throwable cause) {
    boolean refused =
        cause instanceof QueenStatusException e
            && (e.status() == 429 || e.status() == 403 || e.status() == 413);
    bench.tracker.tenant(tenant).counts.add(refused ? Column.REFUSED : Column.FAILED, messages);
    bench.meter.count(Counter.PUSH_FAILED, messages, bench.now());
  }
}
