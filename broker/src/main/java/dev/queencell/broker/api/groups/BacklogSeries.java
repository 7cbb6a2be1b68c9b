package dev.queencell.broker.api.groups;

import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.SeriesText;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the consumer groups' backlog and lag series of the Prometheus page. A scrape starts a
 * measurement and waits only briefly for it, so the page is served even while the database hangs. A
 * result is reused for many times the measurement's duration, so frequent scrapes can't occupy the
 * single thread that serves pushes and pops. Thread-safe.
 */
public final class BacklogSeries {
  private static final Logger LOG = LoggerFactory.getLogger(BacklogSeries.class);
  private static final Duration WAIT = Duration.ofMillis(100);
  private static final Duration WAIT_FOR_ALL = Duration.ofSeconds(5);
  private static final long REUSE_FACTOR = 50;
  private static final long REUSE_NANOS_MIN = 5_000_000_000L;
  private static final long REUSE_NANOS_MAX = 60_000_000_000L;

  private final WriterCalls calls;
  private final Maintenance maintenance;
  private final boolean all;
  private final AtomicBoolean measuring = new AtomicBoolean();
  private volatile long nextNanos = System.nanoTime();
  private volatile List<Backlog> samples = List.of();

  /**
   * The term that was measured last, and its first measurement; written under {@link #measuring}.
   */
  private long epoch = -1;

  private volatile Instant watchedSince;

  private BacklogSeries(WriterCalls calls, Maintenance maintenance, boolean all) {
    this.calls = calls;
    this.maintenance = maintenance;
    this.all = all;
  }

  /** Writes the series to a page: those of all groups for true, else a bounded number. */
  public static BiConsumer<Boolean, StringBuilder> writer(
      WriterCalls calls, Maintenance maintenance) {
    var bounded = new BacklogSeries(calls, maintenance, false);
    var whole = new BacklogSeries(calls, maintenance, true);
    return (all, page) -> (all ? whole : bounded).write(new SeriesText(page));
  }

  /** A broker that does not own the database has no series. */
  private void write(SeriesText series) {
    var term = calls.termNow();
    if (term == null) {
      samples = List.of();
    } else if (System.nanoTime() - nextNanos >= 0 && measuring.compareAndSet(false, true)) {
      var thread = Thread.ofVirtual().name("backlogs").start(() -> measure(term));
      Interrupts.await(() -> thread.join(all ? WAIT_FOR_ALL : WAIT));
    }
    var measured = samples;
    var groups = measured.stream().filter(sample -> sample.group() != null).toList();
    series.gauge("queencell_group_backlog_messages", "Messages that a group has not completed");
    show(series, measured, Backlog::messages);
    series.gauge(
        "queencell_group_oldest_age_seconds", "How long a group's oldest message has been due");
    show(series, groups.stream().filter(Backlog::hasAge).toList(), one -> one.group().lagSeconds());
    series.gauge(
        "queencell_group_idle_seconds", "Time since a consumer last polled or acknowledged");
    show(series, groups, sample -> sample.group().idleSeconds(watchedSince));
    boolean cellPaused = maintenance.popPaused();
    series.gauge("queencell_group_paused", "1 while the pops of the queue or the cell are paused");
    show(series, groups, sample -> cellPaused || sample.group().options.paused().pops() ? 1 : 0);
  }

  private static void show(
      SeriesText series, List<Backlog> samples, ToLongFunction<Backlog> value) {
    samples.forEach(sample -> series.add((double) value.applyAsLong(sample), sample.labels()));
  }

  private void measure(Term term) {
    long begin = System.nanoTime();
    try {
      if (term.epoch != epoch) {
        epoch = term.epoch;
        watchedSince = term.wallTime();
      }
      var measured = Backlog.of(GroupCalls.listedBacklogs(term, all));
      var groups = measured.stream().map(Backlog::group).filter(Objects::nonNull).toList();
      new Groups(calls).readDueTimes(groups);
      samples = measured;
    } catch (EngineUnavailableException | IllegalStateException e) {
      LOG.debug("backlogs can't be measured now: {}", e.getMessage());
      samples = List.of();
    } finally {
      long end = System.nanoTime();
      nextNanos = end + Math.clamp(REUSE_FACTOR * (end - begin), REUSE_NANOS_MIN, REUSE_NANOS_MAX);
      measuring.set(false);
    }
  }
}
