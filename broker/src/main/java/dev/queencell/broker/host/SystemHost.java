package dev.queencell.broker.host;

import dev.queencell.platform.Waits;
import dev.queencell.platform.process.KernelFile;
import dev.queencell.platform.process.ProcessStat;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The production {@link Host}: the operating system's clock, threads, entropy and CPU time. One
 * background thread checks the waits passed to {@link #poll}.
 */
final class SystemHost implements Host, Clock {
  static final SystemHost INSTANCE = new SystemHost();

  private final Waits waits = new Waits("answer-timeouts");

  /** Kept, since the look-up takes longer than the rest of a small commit. */
  private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();

  private final String bootId = readBootId();

  private SystemHost() {}

  /**
   * Linux's monotonic clock counts from the boot. Elsewhere only this process is known to share it.
   */
  private static String readBootId() {
    var lines = KernelFile.lines(Path.of("/proc/sys/kernel/random/boot_id"));
    return lines.isEmpty() ? UUID.randomUUID().toString() : lines.getFirst().strip();
  }

  @Override
  public String bootId() {
    return bootId;
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public Instant instant() {
    return Instant.now();
  }

  @Override
  public void poll(Waits.Wait wait) {
    waits.add(wait);
  }

  @Override
  public Clock clock() {
    return this;
  }

  @Override
  public long randomSeed() {
    return new SecureRandom().nextLong();
  }

  @Override
  public CpuGauge newCpuGauge() {
    return new KernelCpuGauge(
        Path.of("/"), System::nanoTime, () -> ProcessStat.own().ownCpuMicros());
  }

  @Override
  public ExecutorService newReadExecutor() {
    return oneThread("reader");
  }

  /** One CPU has nothing to spare for a second stage, and would only pay for the wake-ups. */
  @Override
  public Optional<ExecutorService> newJournalExecutor() {
    return Runtime.getRuntime().availableProcessors() > 1
        ? Optional.of(oneThread("journal"))
        : Optional.empty();
  }

  @Override
  public long threadCpuNanos() {
    return threads.getCurrentThreadCpuTime();
  }

  private static ExecutorService oneThread(String name) {
    return new ThreadPoolExecutor(
        1,
        1,
        0,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        Thread.ofPlatform().daemon().name(name).factory(),
        new ThreadPoolExecutor.DiscardPolicy());
  }
}
