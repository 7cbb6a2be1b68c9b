package dev.queencell.broker.writer;

import dev.queencell.broker.engine.VirtualClock;
import dev.queencell.broker.host.CpuGauge;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.host.PagingSizes;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Provides the clock, thread scheduling and random numbers of a {@link Simulation}, all from one
 * seed.
 */
final class SimulatedHost implements Host {
  /** 15 January 2027, on the full minute. */
  private static final long START_MICROS = 1_800_000_000_000_000L;

  final SplittableRandom random;

  /** The cold reads that the term has started, and that have not run yet. */
  final ArrayDeque<Runnable> reads = new ArrayDeque<>();

  /** The commit that the writer has handed over, and that has not been written yet. */
  final ArrayDeque<Runnable> commits = new ArrayDeque<>();

  /** Whether the next terms have a journal's thread. */
  boolean overlapsCommits;

  boolean unloadsAtOnce;
  PagingSizes pagingSizes = PagingSizes.USUAL;

  CpuGauge cpu = () -> false;

  private final VirtualClock clock;
  private final Runnable onWork;

  SimulatedHost(long seed, Runnable onWork) {
    this.random = new SplittableRandom(seed);
    this.onWork = onWork;
    // Monotonic time begins anywhere, often just before it wraps around or passes zero.
    long[] origins = {random.nextLong(), Long.MAX_VALUE, 0};
    long nanoTime = origins[random.nextInt(origins.length)] - random.nextLong(60_000_000_000L);
    this.clock = new VirtualClock(nanoTime, START_MICROS);
  }

  @Override
  public VirtualClock clock() {
    return clock;
  }

  @Override
  public long randomSeed() {
    return random.nextLong();
  }

  @Override
  public CpuGauge newCpuGauge() {
    return () -> cpu.wasFull();
  }

  /** So few that requests and faults come in the middle of most loads. */
  @Override
  public int loadStepRows() {
    return 7;
  }

  /** So few that most histories mix logged cursors with updated ones. */
  @Override
  public int loggedCursorsMin() {
    return 2;
  }

  @Override
  public boolean unloadsAtOnce() {
    return unloadsAtOnce;
  }

  @Override
  public PagingSizes pagingSizes() {
    return pagingSizes;
  }

  @Override
  public void commandArrived() {
    onWork.run();
  }

  @Override
  public long threadCpuNanos() {
    return 0;
  }

  @Override
  public ExecutorService newReadExecutor() {
    return addingTo(reads);
  }

  @Override
  public Optional<ExecutorService> newJournalExecutor() {
    return overlapsCommits ? Optional.of(addingTo(commits)) : Optional.empty();
  }

  private static ExecutorService addingTo(ArrayDeque<Runnable> tasks) {
    return new AbstractExecutorService() {
      private boolean shutdown;

      @Override
      public void execute(Runnable task) {
        if (!shutdown) {
          tasks.add(task);
        }
      }

      @Override
      public void shutdown() {
        shutdown = true;
        tasks.clear();
      }

      @Override
      public List<Runnable> shutdownNow() {
        shutdown();
        return List.of();
      }

      @Override
      public boolean isShutdown() {
        return shutdown;
      }

      @Override
      public boolean isTerminated() {
        return shutdown;
      }

      @Override
      public boolean awaitTermination(long timeout, TimeUnit unit) {
        return shutdown;
      }
    };
  }
}
