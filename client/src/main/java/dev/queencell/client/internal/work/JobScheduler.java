package dev.queencell.client.internal.work;

import dev.queencell.client.internal.AutoLock;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.function.BooleanSupplier;

/**
 * Passes lanes from a worker's pollers to its handler threads, and tells the {@link Rules} what the
 * worker has in hand. No pop starts while a suspect runs {@linkplain #isolate in isolation}.
 * Thread-safe.
 */
final class JobScheduler {
  /** A lane on its thread. */
  final class Turn {
    final Lane lane;
    private final long sinceNanos = System.nanoTime();
    private long jobSinceNanos = sinceNanos;
    private int begun;

    private Turn(Lane lane) {
      this.lane = lane;
    }

    /** Whether the lane's next job may begin; {@link #next} has counted the first one. */
    boolean mayBegin() {
      if (begun > 0) {
        try (var _ = lock.acquire()) {
          if (lane.mayWait && !rules.runGoesOn(begun, (System.nanoTime() - sinceNanos) / 1e6)) {
            return false;
          }
          endJob();
          followingJobs--;
          signalPop();
        }
      }
      begun++;
      return true;
    }

    private void endJob() {
      long nowNanos = System.nanoTime();
      rules.jobEnded((nowNanos - jobSinceNanos) / 1e6);
      jobSinceNanos = nowNanos;
    }
  }

  private final Rules rules;
  private final int threads;
  private final ScheduledExecutorService timers;
  private final Runnable onReturn;
  private final AutoLock lock = new AutoLock();
  private final Condition laneReady = lock.newCondition();
  private final Condition popReady = lock.newCondition();
  private final Condition laneEnded = lock.newCondition();
  private final JobBuffer buffer = new JobBuffer();
  private final Set<Turn> running = new HashSet<>();

  /** The jobs of the running lanes that have not begun. */
  private int followingJobs;

  private int popsInFlight;
  private int sleepingThreads;

  /**
   * A thread has been signalled, and will signal the next if lanes are left. So short jobs do not
   * each wake a thread, which would cost more than they do.
   */
  private boolean waking;

  private boolean isTimerSet;
  private boolean closed;
  private volatile boolean isolating;

  /**
   * @param onReturn called when buffered lanes have been given back
   */
  JobScheduler(Rules rules, int threads, ScheduledExecutorService timers, Runnable onReturn) {
    this.rules = rules;
    this.threads = threads;
    this.timers = timers;
    this.onReturn = onReturn;
  }

  // The handler threads' side.

  /** Ends a thread's last turn, if it had one, and waits for the next; null once none can come. */
  Turn next(Turn last) {
    try (var _ = lock.acquire()) {
      if (running.remove(last)) {
        last.endJob();
        followingJobs -= last.lane.jobs.size() - Math.max(1, last.begun);
        laneEnded.signal();
      }
      while (buffer.lanes() == 0) {
        if (closed && popsInFlight == 0) {
          return null;
        }
        signalPop();
        sleepingThreads++;
        laneReady.awaitUninterruptibly();
        sleepingThreads--;
        waking = false;
      }
      var turn = new Turn(buffer.takeOldest());
      running.add(turn);
      followingJobs += turn.lane.jobs.size() - 1;
      signalLane();
      signalPop();
      return turn;
    }
  }

  private void signalLane() {
    if (closed) {
      laneReady.signalAll();
    } else if (sleepingThreads > 0 && buffer.lanes() > 0 && !waking) {
      waking = true;
      laneReady.signal();
    }
  }

  List<Lane> runningLanes() {
    try (var _ = lock.acquire()) {
      return running.stream().map(turn -> turn.lane).toList();
    }
  }

  // The pollers' side.

  /** Waits until a pop should leave; null once closed. Call {@link #popEnded} in any case. */
  Rules.Pop nextPop() {
    try (var _ = lock.acquire()) {
      while (!closed) {
        long oldNanos = System.nanoTime() - waitLimitNanos();
        var pop =
            duePop((int) running.stream().filter(it -> it.jobSinceNanos - oldNanos < 0).count());
        if (pop != null) {
          popsInFlight++;
          signalPop();
          return pop;
        }
        popReady.awaitUninterruptibly();
      }
      return null;
    }
  }

  /** Runs for each job, so it leaves it to the poller to count the old ones. */
  private void signalPop() {
    if (lock.hasWaiters(popReady) && duePop(0) != null) {
      popReady.signal();
    }
  }

  /** Where several pops are in flight, each serves one thread. */
  private Rules.Pop duePop(int oldJobs) {
    int idle = Math.max(0, freeThreads() - popsInFlight);
    int buffered = freeThreads() < 0 ? buffer.jobs() - (threads - running.size()) : 0;
    var load = new Rules.Load(idle, threads - oldJobs, buffered, buffered + followingJobs);
    return isolating ? null : rules.nextPop(load);
  }

  /**
   * The threads that have no lane, and for which none waits; negative if lanes wait for threads.
   */
  private int freeThreads() {
    return threads - running.size() - buffer.lanes();
  }

  void add(List<Lane> lanes) {
    try (var _ = lock.acquire()) {
      long nowNanos = System.nanoTime();
      lanes.forEach(lane -> buffer.add(lane, nowNanos));
      watchBuffer();
      signalLane();
    }
  }

  void popEnded() {
    try (var _ = lock.acquire()) {
      popsInFlight--;
      signalLane();
      signalPop();
    }
  }

  // Jobs that go back to the cell.

  /** Gives back the lanes that wait for a thread, once one of them has waited too long. */
  private void watchBuffer() {
    if (freeThreads() >= 0) {
      return;
    }
    long leftNanos = buffer.sinceNanos() + waitLimitNanos() - System.nanoTime();
    if (leftNanos <= 0 || closed || isolating) {
      while (freeThreads() < 0) {
        buffer.takeNewest().giveBack();
      }
      onReturn.run();
      laneEnded.signal();
    } else if (!isTimerSet) {
      isTimerSet = true;
      var ignored = timers.schedule(this::onTimer, leftNanos, TimeUnit.NANOSECONDS);
    }
  }

  private void onTimer() {
    try (var _ = lock.acquire()) {
      isTimerSet = false;
      watchBuffer();
    }
  }

  private long waitLimitNanos() {
    return (long) (rules.waitLimitMs() * 1e6);
  }

  /** Lets no further pop leave. */
  void close() {
    try (var _ = lock.acquire()) {
      closed = true;
      watchBuffer();
      laneReady.signalAll();
      popReady.signalAll();
      laneEnded.signal();
    }
  }

  // Suspects.

  /** Stops the pops until {@link #endIsolation}, and waits at most {@code nanos} for all lanes. */
  void isolate(long nanos) {
    try (var _ = lock.acquire()) {
      isolating = true;
      watchBuffer();
      await(() -> closed || freeThreads() == threads, nanos);
    }
  }

  void awaitIdleThread(long nanos) {
    await(() -> closed || freeThreads() > 0, nanos);
  }

  /** Waits for a condition, which is checked whenever a lane ends. */
  void await(BooleanSupplier isMet, long nanos) {
    try (var _ = lock.acquire()) {
      for (long left = nanos; left > 0 && !isMet.getAsBoolean(); ) {
        left = laneEnded.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  boolean isIsolating() {
    return isolating;
  }

  void endIsolation() {
    isolating = false;
  }
}
