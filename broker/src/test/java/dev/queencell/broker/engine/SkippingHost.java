package dev.queencell.broker.engine;

import dev.queencell.broker.host.Clock;
import dev.queencell.broker.host.CpuGauge;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.host.PagingSizes;
import dev.queencell.platform.Waits;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The system's threads and clock, but a test can skip time in place of waiting for it. For tests
 * that need PostgreSQL or HTTP; PostgreSQL's own clock skips nothing. Thread-safe.
 */
public final class SkippingHost implements Host, Clock {
  private final Host system = Host.system();
  private final AtomicLong skippedNanos = new AtomicLong();
  private final AtomicLong steppedNanos = new AtomicLong();
  private final String bootId = UUID.randomUUID().toString();
  private final List<ExecutorService> readers = new CopyOnWriteArrayList<>();

  /** For the next term. */
  volatile PagingSizes pagingSizes = system.pagingSizes();

  /** Skips time, and returns once the engine's writer, if it runs, has rung the due alarms. */
  public void skip(Engine engine, Duration time) {
    skip(time);
    if (engine.role() == Engine.Role.OWNER) {
      engine.queues(new UUID(0, 0));
    }
  }

  /** Skips time without waiting for the writer, which may be blocked. */
  public void skip(Duration time) {
    skippedNanos.addAndGet(time.toNanos());
  }

  @Override
  public Clock clock() {
    return this;
  }

  @Override
  public PagingSizes pagingSizes() {
    return pagingSizes;
  }

  @Override
  public long randomSeed() {
    return system.randomSeed();
  }

  @Override
  public ExecutorService newReadExecutor() {
    var reader = system.newReadExecutor();
    readers.add(reader);
    return reader;
  }

  /** Blocks the writer's cold reads until the returned task is run. */
  public Runnable holdReads() {
    var released = new CompletableFuture<Void>();
    readers.forEach(reader -> reader.execute(released::join));
    return () -> released.complete(null);
  }

  @Override
  public Optional<ExecutorService> newJournalExecutor() {
    return system.newJournalExecutor();
  }

  @Override
  public long threadCpuNanos() {
    return system.threadCpuNanos();
  }

  /** The cell is never full, whatever else runs on the machine. */
  @Override
  public CpuGauge newCpuGauge() {
    return () -> false;
  }

  @Override
  public long nanoTime() {
    return System.nanoTime() + skippedNanos.get();
  }

  /** Steps the wall clock alone. */
  public void stepWallClock(Duration by) {
    steppedNanos.addAndGet(by.toNanos());
  }

  @Override
  public String bootId() {
    return bootId;
  }

  @Override
  public Instant instant() {
    return Instant.now().plusNanos(skippedNanos.get() + steppedNanos.get());
  }

  @Override
  public void poll(Waits.Wait wait) {
    system.clock().poll(_ -> wait.check(nanoTime()));
  }
}
