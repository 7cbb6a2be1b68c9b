package dev.queencell.measure.sample;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import tools.jackson.databind.node.ObjectNode;

/**
 * One thread that takes samples of one kind on a fixed schedule until it is stopped. Each kind has
 * its own thread, so that a hanging database loses only the database's samples. A failed sample is
 * recorded as a problem and sampling continues, since a record with a gap is better than none.
 */
final class Sampling {
  /** The first problems are enough; an unreachable database would fill the record. */
  private static final int PROBLEMS_MAX = 20;

  private final String name;
  private final Clock clock;
  private final Ticker ticker;
  private final Thread thread;
  private final List<String> problems = new CopyOnWriteArrayList<>();
  private final AtomicLong taken = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();

  /** Takes one sample of a source, such as PostgreSQL, and writes it to a file. */
  interface Probe extends AutoCloseable {
    void sample(Clock.Instant now) throws IOException, SQLException, InterruptedException;

    @Override
    void close() throws IOException;
  }

  /** Starts the thread, which closes the probe at its end. */
  Sampling(String name, Clock clock, long intervalMs, Probe probe, CountDownLatch stop) {
    this.name = name;
    this.clock = clock;
    this.ticker = new Ticker(clock.startNanos(), TimeUnit.MILLISECONDS.toNanos(intervalMs));
    this.thread = Thread.ofPlatform().name("sample-" + name).start(() -> run(probe, stop));
  }

  /** Waits for the last sample; returns the problem when it does not come in time. */
  Optional<String> join(Duration timeout) throws InterruptedException {
    return thread.join(timeout)
        ? Optional.empty()
        : Optional.of("the %s thread did not end in time".formatted(name));
  }

  /** Adds the counts and the problems to the sampler's report; call it after {@link #join}. */
  void reportTo(ObjectNode report) {
    var counts = report.withObject("samples").putObject(name);
    counts.put("taken", taken.get()).put("failed", failed.get()).put("skipped", ticker.skipped());
    problems.forEach(report.withArray("problems")::add);
  }

  private void run(Probe probe, CountDownLatch stop) {
    try (probe) {
      boolean stopping = false;
      while (!stopping) {
        // The last sample is taken after the request to stop, so that the run's end is covered.
        stopping = stop.await(ticker.waitNanos(System.nanoTime()), TimeUnit.NANOSECONDS);
        ticker.take(System.nanoTime());
        try {
          probe.sample(clock.now());
          taken.incrementAndGet();
        } catch (IOException | SQLException | RuntimeException e) {
          failed.incrementAndGet();
          note(e);
        }
      }
    } catch (IOException | InterruptedException e) {
      note(e);
    }
  }

  private void note(Exception e) {
    if (problems.size() < PROBLEMS_MAX) {
      problems.add("%s %d ms: %s".formatted(name, clock.now().monotonicMs(), e.getMessage()));
    }
  }
}
