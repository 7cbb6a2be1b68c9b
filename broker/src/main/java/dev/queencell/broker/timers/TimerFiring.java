package dev.queencell.broker.timers;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.entries.DueEntries;
import dev.queencell.broker.http.Meters;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.maintenance.Switches;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.writer.WriterCalls;

/** The thread that finds due timers and schedules, and gives each tenant's to a {@link Firing}. */
public final class TimerFiring implements AutoCloseable {
  private final FiringCounts counts = new FiringCounts();
  private final DueEntries due;

  /** Starts to fire. */
  public TimerFiring(WriterCalls calls, PayloadCipher cipher, Maintenance maintenance) {
    due =
        new DueEntries(
            calls,
            EntryKey.Kind.TIMER,
            () -> !maintenance.known() || maintenance.paused(Switches.Kind.TIMERS_FIRE),
            entries -> new Firing(entries, calls.term().nowMicros(), cipher, counts));
  }

  public void measure(Meters meters) {
    counts.measure(meters);
    meters.gauge(
        "queencell.timers.lag.seconds",
        "How long the oldest due timer has waited",
        due::lagSeconds);
  }

  @Override
  public void close() {
    due.close();
  }
}
