package dev.queencell.broker.host;

import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The operating system's clock, threads, entropy and account of CPU time. */
final class SystemHost implements Host {
  @Override
  public Clock clock() {
    return Clock.system();
  }

  @Override
  public long randomSeed() {
    return new SecureRandom().nextLong();
  }

  @Override
  public CpuGauge newCpuGauge() {
    return new KernelCpuGauge(
        Path.of("/"),
        clock()::nanoTime,
        () -> {
          var cpu = ProcessUse.cpu();
          return cpu.userMicros() + cpu.systemMicros();
        });
  }

  @Override
  public ExecutorService newReadExecutor() {
    return new ThreadPoolExecutor(
        1,
        1,
        0,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        Thread.ofPlatform().daemon().name("reader").factory(),
        new ThreadPoolExecutor.DiscardPolicy());
  }
}
