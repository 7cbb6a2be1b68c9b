package dev.queencell.client.internal.work;

import dev.queencell.client.DeliveryMode;
import dev.queencell.client.internal.AutoLock;
import dev.queencell.client.internal.json.PopResponse;
import dev.queencell.client.internal.work.JobBuffer.Lane;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.function.LongConsumer;

/**
 * Passes lanes from a worker's {@link Poller} to its handler threads, and decides when the next pop
 * leaves and how much it takes.
 *
 * <p>A pop takes what the idle threads can start, and what {@link Prefetch} allows beyond that. So
 * no job waits here for long while another process is free. Whether the queue leases whole
 * partitions or single messages is only known from a response; until then, a pop takes one message.
 * No pop starts while a suspect runs {@linkplain #isolate in isolation}. Thread-safe.
 */
final class JobScheduler {
  /**
   * The default size of a pop of ordered messages that are handled one by one, unless more threads
   * are idle or the jobs are short. A crash repeats that many, and other partitions wait for them.
   */
  static final int BATCH = 10;

  static final int BATCH_OF_BATCH_HANDLER = 200;

  private final PopQuery request;
  private final boolean splitsPops;
  private final Prefetch prefetch;
  private final LongConsumer timer;
  private final AutoLock lock = new AutoLock();
  private final Condition laneReady = lock.newCondition();
  private final Condition popReady = lock.newCondition();
  private final Condition laneEnded = lock.newCondition();
  private final JobBuffer buffer = new JobBuffer();

  /** The mode of the last messages; null before the first ones, and after a suspect. */
  private DeliveryMode mode;

  private int idleThreads;
  private int runningLanes;

  /** The jobs of the running lanes, but for the first of each. */
  private int followingJobs;

  private int popsInFlight;
  private boolean wasPopFull;

  /**
   * An idle thread has been signalled, and will signal the next if lanes are left. So short jobs do
   * not each wake a thread, which would cost more than they do.
   */
  private boolean waking;

  private boolean isTimerSet;
  private boolean closed;
  private volatile boolean isolating;

  /**
   * @param splitsPops false where each thread has pops of its own, as for a handler of batches
   * @param timer calls {@link #takeLate} after this many nanoseconds
   */
  JobScheduler(PopQuery request, boolean splitsPops, Prefetch prefetch, LongConsumer timer) {
    this.request = request;
    this.splitsPops = splitsPops;
    this.prefetch = prefetch;
    this.timer = timer;
    this.mode = splitsPops ? null : DeliveryMode.SPAN;
  }

  // The handler threads' side.

  /** Waits for a lane; null once the scheduler is closed, and no lane can follow. */
  Lane next() {
    try (var _ = lock.acquire()) {
      idleThreads++;
      signalPop();
      while (buffer.lanes() == 0 && !(closed && popsInFlight == 0)) {
        laneReady.awaitUninterruptibly();
        waking = false;
      }
      idleThreads--;
      if (buffer.lanes() == 0) {
        return null;
      }
      var lane = buffer.take();
      runningLanes++;
      followingJobs += lane.jobs() - 1;
      signalLane();
      signalPop();
      return lane;
    }
  }

  /** Runs a lane that {@link #next} has handed out. */
  void run(Lane lane) {
    try {
      lane.work().run();
    } finally {
      try (var _ = lock.acquire()) {
        runningLanes--;
        followingJobs -= lane.jobs() - 1;
        laneEnded.signal();
      }
    }
  }

  private void signalLane() {
    if (closed) {
      laneReady.signalAll();
    } else if (idleThreads > 0 && buffer.lanes() > 0 && !waking) {
      waking = true;
      laneReady.signal();
    }
  }

  // The poller's side.

  /** Waits until a pop may leave; null once closed. Call {@link #popped} after it, in any case. */
  PopQuery nextPop() {
    try (var _ = lock.acquire()) {
      while (!mayPop() && !closed) {
        popReady.awaitUninterruptibly();
      }
      if (closed) {
        return null;
      }
      var pop = sized(freeThreads());
      popsInFlight++;
      signalPop();
      return pop;
    }
  }

  private void signalPop() {
    if (mayPop()) {
      popReady.signal();
    }
  }

  private boolean mayPop() {
    if (isolating || (popsInFlight > 0 && (splitsPops || mode == null))) {
      return false;
    }
    // After a short pop the queue is empty, and a pop ahead would only cost a request.
    return freeThreads() > popsInFlight
        || (wasPopFull && freeThreads() < 0 && unstartedJobs() <= prefetch.limit() / 2);
  }

  /** The idle threads for which no lane waits; negative if lanes wait for threads. */
  private int freeThreads() {
    return idleThreads - buffer.lanes();
  }

  private int unstartedJobs() {
    return buffer.jobs() + followingJobs;
  }

  private PopQuery sized(int free) {
    if (mode == null) {
      return request.atMost("batch", 1);
    }
    if (!splitsPops) {
      return request;
    }
    var ofPartitions = request.withDefaultBatch(Math.max(free, BATCH));
    if (mode == DeliveryMode.SPAN) {
      return ofPartitions.atLeast("partitions", free);
    }
    int room = idleThreads + prefetch.limit() - unstartedJobs();
    int wanted = Math.max(Math.max(1, free), Math.min(Prefetch.POP_JOBS_MAX, room));
    if (mode == DeliveryMode.ORDERED && free > 0 && wanted < ofPartitions.batchSize()) {
      return ofPartitions.atMost("partitions", free);
    }
    var pop = request.atMost("partitions", wanted).atMost("batch", wanted);
    // A long poll could bring a job much later, when all threads are in long ones.
    return free > 0 ? pop : pop.withoutWait();
  }

  /** Among how many threads the partitions of a {@code span} pop may be dealt out. */
  int threadsForSpans() {
    try (var _ = lock.acquire()) {
      return splitsPops ? Math.max(1, freeThreads()) : 1;
    }
  }

  /** Ends a pop, and queues the lanes that were made of its result. */
  void popped(PopQuery pop, PopResponse result, List<Lane> lanes) {
    var seen = lanes.isEmpty() ? null : splitsPops ? result.mode() : DeliveryMode.SPAN;
    boolean isAllowed = splitsPops && !isolating && !lanes.isEmpty() && result.allowsPrefetch();
    try (var _ = lock.acquire()) {
      popsInFlight--;
      // A queue with both kinds could fill the batch of an ordered pop with jobs for other workers.
      boolean hasBothKinds = mode == DeliveryMode.SHARED && seen == DeliveryMode.ORDERED;
      mode = seen == null || hasBothKinds ? mode : seen;
      prefetch.popped(pop.fullSize(), result.size(), result.sizeBytes(), isAllowed);
      wasPopFull = result.size() >= pop.fullSize();
      long nowNanos = System.nanoTime();
      lanes.forEach(lane -> buffer.add(lane, nowNanos));
      signalLane();
      signalPop();
      if (freeThreads() < 0 && !isTimerSet && !closed) {
        isTimerSet = true;
        timer.accept(Prefetch.WAIT_NANOS_MAX);
      }
    }
  }

  // Jobs that go back to the cell.

  /** The same as {@link #takeWaiting} if a lane has waited too long, and else none. */
  List<Lane> takeLate() {
    try (var _ = lock.acquire()) {
      var deadline = buffer.deadlineNanos();
      long leftNanos = deadline.orElse(0) - System.nanoTime();
      boolean hasWaiting = deadline.isPresent() && freeThreads() < 0 && !closed;
      isTimerSet = hasWaiting && leftNanos > 0;
      if (isTimerSet) {
        timer.accept(leftNanos);
      }
      return hasWaiting && !isTimerSet ? takeWaiting() : List.of();
    }
  }

  /** Removes the waiting lanes that can be given back, and restarts prefetching from none. */
  List<Lane> takeWaiting() {
    try (var _ = lock.acquire()) {
      prefetch.reset();
      var lanes = buffer.takeReturnable();
      signalPop();
      return lanes;
    }
  }

  // Suspects.

  /** Stops the pops until {@link #endIsolation}, and waits at most {@code nanos} for all lanes. */
  void isolate(long nanos) {
    try (var _ = lock.acquire()) {
      isolating = true;
      for (long left = nanos; left > 0 && runningLanes + buffer.lanes() > 0 && !closed; ) {
        left = laneEnded.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  boolean isIsolating() {
    return isolating;
  }

  /** Suspects come in a row, so one pop of one message follows. */
  void endIsolation() {
    try (var _ = lock.acquire()) {
      isolating = false;
      mode = null;
      signalPop();
    }
  }

  /** Lets no further pop leave. */
  void close() {
    try (var _ = lock.acquire()) {
      closed = true;
      laneReady.signalAll();
      popReady.signalAll();
      laneEnded.signal();
    }
  }
}
