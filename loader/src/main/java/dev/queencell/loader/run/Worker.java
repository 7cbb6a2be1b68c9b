package dev.queencell.loader.run;

import dev.queencell.client.PoppedMessage;
import dev.queencell.loader.account.Cause;
import dev.queencell.loader.account.Column;
import dev.queencell.loader.account.Place;
import dev.queencell.loader.account.TenantAccount;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.measure.Series;
import dev.queencell.loader.payload.PayloadReader;
import dev.queencell.loader.payload.Stamp;
import java.util.List;

/**
 * A receiver of one member's messages in a load run, which reads, counts and times each delivery.
 */
public abstract class Worker {
  protected final Bench bench;
  protected final Member member;
  protected final TenantAccount account;

  /** The stamp of the last message that was {@link #read}. */
  protected final Stamp stamp = new Stamp();

  private final PayloadReader reader;

  Worker(Bench bench, Member member) {
    this.bench = bench;
    this.member = member;
    account = bench.tracker.tenant(member.index());
    reader = new PayloadReader(bench.filler, bench.run);
  }

  /** Begins, if it hasn't; returns at once. */
  public abstract void start();

  /** Signals the worker to end; returns at once. */
  public abstract void stop();

  /** Waits for the end of a worker that was started. */
  abstract void join() throws InterruptedException;

  /** Reads a message's {@link #stamp}; returns its place, or null for another run's message. */
  protected final Place read(PoppedMessage message) {
    if (message.deliveryAttempt() > 1) {
      account.causes.add(Cause.REDELIVERIES, 1);
    }
    var bytes = message.payloadBuffer();
    var finding = reader.read(bytes, message.payloadOffset(), message.payloadLength(), stamp);
    if (finding == PayloadReader.Finding.FOREIGN) {
      account.counts.add(Column.FOREIGN, 1);
      return null;
    }
    if (finding == PayloadReader.Finding.CORRUPT) {
      account.offended(Column.CORRUPT, stamp);
    }
    return new Place(stamp.partition, stamp.sequence);
  }

  /** Records how long after its due time the stamp's message arrived. */
  final void arrived(long receivedNanos) {
    var meter = bench.meter;
    long due = meter.window.runStartNanos + stamp.scheduledMicros * 1000;
    meter.time(Series.END_TO_END, receivedNanos - due, due);
    meter.achieve(Counter.DELIVERED, due, receivedNanos);
    if (bench.members.size() > 1 && meter.countsLatencyAt(due)) {
      meter.steadyByTenant.record(member.index(), receivedNanos - due);
    }
  }

  /** Counts the delivery of the stamp's message, and times a first delivery. */
  protected final void delivered(boolean isFirst, int payloadBytes, long receivedNanos) {
    bench.meter.count(isFirst ? Counter.DELIVERED : Counter.REPEATED, 1, receivedNanos);
    if (isFirst) {
      bench.meter.count(Counter.PAYLOAD_BYTES_DELIVERED, payloadBytes, receivedNanos);
      arrived(receivedNanos);
    }
  }

  /** Marks these messages as completed in the tracker; skips nulls. */
  protected final void completed(List<Place> places) {
    for (var place : places) {
      if (place != null) {
        bench.tracker.complete(member.index(), place.partition(), place.sequence());
      }
    }
  }
}
