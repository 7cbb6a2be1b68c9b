package dev.queencell.loader.run;

import dev.queencell.client.PushStatus;
import dev.queencell.client.QueenStatusException;
import dev.queencell.loader.account.Column;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.measure.Series;
import dev.queencell.loader.payload.Stamp;

/**
 * One event of a load, from the moment that it leaves: a batch of messages to one partition. Books
 * their fate in the ledger and the meter.
 *
 * @param base the first sequence, as the ledger issued it
 */
record Push(Bench bench, int tenant, int partition, long base, long dueNanos, long sentNanos) {
  /**
   * Notes the loader's lateness, and fills in the part of a stamp that the messages share.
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

  /** Times an answer; returns its instant. */
  long confirmed() {
    long now = bench.now();
    bench.meter.time(Series.PUSH, now - dueNanos, dueNanos);
    bench.meter.time(Series.PUSH_FROM_SEND, now - sentNanos, dueNanos);
    return now;
  }

  void accepted(long sequence, PushStatus status, long nowNanos) {
    bench.tracker.accept(tenant, partition, sequence);
    bench.meter.count(Counter.ACCEPTED, 1, nowNanos);
    if (status == PushStatus.BUFFERED) {
      bench.tracker.tenant(tenant).counts.add(Column.BUFFERED, 1);
    }
  }

  /** Gives messages up; the cause, which may be null, tells an enforced quota or rate. */
  void failed(int messages, Throwable cause) {
    boolean refused =
        cause instanceof QueenStatusException e
            && (e.status() == 429 || e.status() == 403 || e.status() == 413);
    bench.tracker.tenant(tenant).counts.add(refused ? Column.REFUSED : Column.FAILED, messages);
    bench.meter.count(Counter.PUSH_FAILED, messages, bench.now());
  }
}
