package dev.queencell.broker.features.sqs;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.EngineSetup;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.host.CpuGauge;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.platform.Json;
import dev.queencell.platform.Waits;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A broker for SQS tests, with an encryption key and a running clock that tests can skip forward.
 */
final class SqsCell implements AutoCloseable {
  static final PayloadCipher CIPHER = PayloadCipher.of(List.of("ab".repeat(32)), List.of());
  private static final UUID BYSTANDER = new UUID(1, 1);

  final OwnerEngine engine;
  final ApiFixture api;
  private final TestDatabase database;
  private final FastClock clock = new FastClock();

  private static final class FastClock implements Clock, Host {
    private final Host system = Host.system();
    final AtomicLong aheadNanos = new AtomicLong();

    @Override
    public Clock clock() {
      return this;
    }

    @Override
    public long randomSeed() {
      return system.randomSeed();
    }

    @Override
    public CpuGauge newCpuGauge() {
      return () -> false;
    }

    @Override
    public Optional<ExecutorService> newJournalExecutor() {
      return Host.system().newJournalExecutor();
    }

    @Override
    public long threadCpuNanos() {
      return Host.system().threadCpuNanos();
    }

    @Override
    public ExecutorService newReadExecutor() {
      return system.newReadExecutor();
    }

    @Override
    public long nanoTime() {
      return System.nanoTime() + aheadNanos.get();
    }

    @Override
    public String bootId() {
      return toString();
    }

    @Override
    public Instant instant() {
      return Instant.now().plusNanos(aheadNanos.get());
    }

    @Override
    public void poll(Waits.Wait wait) {
      // A leap is not held against the calls that are under way.
      long aheadAtStart = aheadNanos.get();
      Host.system().clock().poll(nanoTime -> wait.check(nanoTime + aheadAtStart));
    }
  }

  SqsCell(TestDatabase database) {
    this.database = database;
    engine = OwnerEngine.open(config());
    Await.until("the engine owns its database", () -> engine.role() == Engine.Role.OWNER);
    api = ApiFixture.encrypting(engine, CIPHER);
  }

  private EngineConfig config() {

    return new EngineSetup(database, 8 << 20, 8 << 20)
        .with(CIPHER)
        .with(clock)
        .withFastRetention()
        .config();
  }

  /** Lets time pass, and wakes the writer so that it notices. */
  void pass(long seconds) {
    clock.aheadNanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
    engine.queues(BYSTANDER);
  }

  long nowMs() {
    return clock.instant().toEpochMilli();
  }

  /** Cuts the writer's session and has a commit fail, so that the engine loads its memory anew. */
  void reload() {
    long takeovers = engine.stats().takeovers();
    count(
        "pg_stat_activity WHERE CASE WHEN datname = current_database() AND application_name"
            + " LIKE '%journal%' THEN pg_terminate_backend(pid, 30000) END");
    // A new queue each time, since an unchanged configuration commits nothing.
    engine.configure(BYSTANDER, "written-" + takeovers, null, null, Json.object(), false);
    Await.until("a new term serves", () -> engine.stats().takeovers() > takeovers);
  }

  long count(String from) {
    return database.number("SELECT count(*) FROM " + from);
  }

  @Override
  public void close() {
    engine.close();
    api.close();
  }
}
