package dev.queencell.broker.groups;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.http.Meters;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.Interrupts;
import io.micrometer.core.instrument.MultiGauge;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The series of consumer groups on the Prometheus page. A scrape starts a measurement and waits a
 * moment for it, so the page also comes while the database hangs. After a measurement the series
 * rest for many times its duration: no rate of scrapes keeps the writer busy. Thread-safe.
 */
public final class BacklogSeries {
  private static final Logger LOG = LoggerFactory.getLogger(BacklogSeries.class);
  private static final Duration WAIT = Duration.ofMillis(100);
  private static final long REST_FACTOR = 50;
  private static final long REST_NANOS_MIN = 5_000_000_000L;
  private static final long REST_NANOS_MAX = 60_000_000_000L;

  private final WriterCalls calls;
  private final Maintenance maintenance;
  private final MultiGauge backlog;
  private final MultiGauge age;
  private final MultiGauge idle;
  private final MultiGauge paused;
  private final AtomicBoolean measuring = new AtomicBoolean();
  private volatile long nextNanos = System.nanoTime();
  private volatile List<Backlog> samples = List.of();

  /**
   * The term that was measured last, and its first measurement; written under {@link #measuring}.
   */
  private long epoch = -1;

  private volatile Instant watchedSince;

  public BacklogSeries(Meters meters, WriterCalls calls, Maintenance maintenance) {
    this.calls = calls;
    this.maintenance = maintenance;
    backlog =
        meters.series(
            "queencell.group.backlog.messages", "Messages that a group has not completed");
    age =
        meters.series(
            "queencell.group.oldest.age.seconds", "How long the oldest of them has been due");
    idle =
        meters.series(
            "queencell.group.idle.seconds", "Since a consumer waited, popped or acknowledged");
    paused =
        meters.series(
            "queencell.group.paused", "1 while the pops of the queue or the cell are paused");
  }

  /** Brings the series up to date; a broker that does not own the database has none. */
  public void refresh() {
    var term = calls.termNow();
    if (term == null) {
      samples = List.of();
    } else if (System.nanoTime() - nextNanos >= 0 && measuring.compareAndSet(false, true)) {
      var thread = Thread.ofVirtual().name("backlogs").start(() -> measure(term));
      Interrupts.await(() -> thread.join(WAIT));
    }
    var all = samples;
    var groups = all.stream().filter(sample -> sample.group() != null).toList();
    show(backlog, all, Backlog::messages);
    show(age, groups, sample -> sample.group().lagSeconds());
    show(idle, groups, sample -> sample.group().idleSeconds(watchedSince));
    boolean cellPaused = maintenance.popPaused();
    show(paused, groups, sample -> cellPaused || sample.group().options.paused().pops() ? 1 : 0);
  }

  private static void show(MultiGauge gauge, List<Backlog> samples, ToLongFunction<Backlog> value) {
    gauge.register(
        samples.stream()
            .map(sample -> MultiGauge.Row.of(sample.tags(), value.applyAsLong(sample)))
            .toList(),
        true);
  }

  private void measure(Term term) {
    long begin = System.nanoTime();
    try {
      if (term.epoch != epoch) {
        epoch = term.epoch;
        watchedSince = Instant.now();
      }
      var measured = WriterCalls.joined(term.ask(null, Backlog::largest));
      var groups = new Groups(calls);
      measured.stream().map(Backlog::group).filter(Objects::nonNull).forEach(groups::readDueTimes);
      samples = measured;
    } catch (EngineUnavailableException | IllegalStateException e) {
      LOG.debug("backlogs can't be measured now: {}", e.getMessage());
      samples = List.of();
    } finally {
      long end = System.nanoTime();
      nextNanos = end + Math.clamp(REST_FACTOR * (end - begin), REST_NANOS_MIN, REST_NANOS_MAX);
      measuring.set(false);
    }
  }
}
