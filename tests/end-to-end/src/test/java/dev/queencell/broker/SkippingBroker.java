package dev.queencell.broker;

import dev.queencell.broker.host.Clock;
import dev.queencell.broker.host.CpuGauge;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.storage.journal.CommitWatch;
import dev.queencell.platform.Settings;
import dev.queencell.platform.Waits;
import dev.queencell.testsupport.TestDatabase;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicLong;

/** A whole broker in the test's JVM, on a clock that the test moves forward. Thread-safe. */
public final class SkippingBroker implements Host, Clock, AutoCloseable {
  private final Host system = Host.system();
  private final AtomicLong skippedNanos = new AtomicLong();
  private final AtomicLong steppedNanos = new AtomicLong();
  private final BrokerMain broker;

  public SkippingBroker(TestDatabase database, Path spool) throws InterruptedException {
    var config =
        BrokerConfig.read(
            new Settings(
                Map.of(
                    "PORT", "0",
                    "QUEEN_TENANCY_HEADER", "true",
                    "QUEEN_KV_TRUSTED_PROXY", "true",
                    "FILE_BUFFER_DIR", spool.toString(),
                    "PG_HOST", database.host(),
                    "PG_PORT", Integer.toString(database.port()),
                    "PG_USER", database.user(),
                    "PG_PASSWORD", database.password(),
                    "PG_DB", database.database())),
            CommitWatch.NONE,
            this);
    broker = BrokerMain.start(config);
    broker.awaitReady();
  }

  public String url() {
    return "http://127.0.0.1:" + broker.port();
  }

  /** Lets this much time pass, on top of the time that really passes. */
  public void skip(Duration duration) {
    skippedNanos.addAndGet(duration.toNanos());
  }

  /** Steps the wall clock alone. */
  public void stepWallClock(Duration by) {
    steppedNanos.addAndGet(by.toNanos());
  }

  @Override
  public Clock clock() {
    return this;
  }

  @Override
  public long randomSeed() {
    return system.randomSeed();
  }

  @Override
  public ExecutorService newReadExecutor() {
    return system.newReadExecutor();
  }

  @Override
  public Optional<ExecutorService> newJournalExecutor() {
    return system.newJournalExecutor();
  }

  @Override
  public long threadCpuNanos() {
    return system.threadCpuNanos();
  }

  @Override
  public CpuGauge newCpuGauge() {
    return () -> false;
  }

  @Override
  public long nanoTime() {
    return System.nanoTime() + skippedNanos.get();
  }

  @Override
  public String bootId() {
    return system.clock().bootId();
  }

  @Override
  public Instant instant() {
    return Instant.now().plusNanos(skippedNanos.get() + steppedNanos.get());
  }

  @Override
  public void poll(Waits.Wait wait) {
    system.clock().poll(_ -> wait.check(nanoTime()));
  }

  @Override
  public void close() {
    broker.close();
  }
}
