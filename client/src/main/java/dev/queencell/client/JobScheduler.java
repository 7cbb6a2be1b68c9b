package dev.queencell.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Assigns each thread of a consume loop its next step: handle popped messages (a job), or pop.
 *
 * <p>With a handler of batches, or with auto-ack, each thread pops for itself. Otherwise one thread
 * pops on behalf of all idle threads, and takes no more jobs than they can start at once, so that
 * no message waits here while another process is free. Whether the queue leases whole partitions or
 * single messages is only known from a pop's response; until then, a pop takes one message. No pop
 * starts while a message that may have crashed a worker runs {@linkplain #isolate in isolation}.
 * Thread-safe.
 */
final class JobScheduler {
  /**
   * The default size of a pop whose messages are handled one by one, unless more threads are idle.
   * A crash repeats that many, and other partitions wait for them.
   */
  static final int BATCH = 10;

  static final int BATCH_OF_BATCH_HANDLER = 200;

  /** The next step of a consume loop's thread: a pop or a job. */
  sealed interface Turn {}

  /**
   * A step in which the thread sends this pop, and then calls {@link #popped}, also after a
   * failure.
   *
   * @param acks the acks of the thread's last job, which are sent with the pop; null for none
   */
  record Pop(PopRequest request, boolean forAllIdle, AckBatch acks) implements Turn {}

  /**
   * A step in which one thread handles popped messages. It is queued until a thread is idle.
   *
   * @param work returns the next pop {@linkplain #popWith with the job's acks}, or null when the
   *     acks are sent separately
   */
  record Job(Supplier<Pop> work) implements Turn {}

  private final PopRequest request;
  private final boolean splitsPops;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition turnReady = lock.newCondition();
  private final Condition jobEnded = lock.newCondition();
  private final ArrayDeque<Job> jobs = new ArrayDeque<>();

  /** The mode of the last messages; null before the first ones, and after a suspect. */
  private DeliveryMode mode;

  private int idleThreads;

  /**
   * An idle thread has been signalled, and will signal the next if turns are left. So short jobs do
   * not each wake a thread, which would cost more than they do.
   */
  private boolean waking;

  private boolean poppingForAllIdle;
  private boolean closed;
  private volatile boolean isolating;

  /** Jobs that wait or run. */
  private int openJobs;

  /**
   * @param splitsPops false where each thread pops for itself, as for a handler of batches
   */
  JobScheduler(PopRequest request, boolean splitsPops) {
    this.request = request;
    this.splitsPops = splitsPops;
    this.mode = splitsPops ? null : DeliveryMode.SPAN;
  }

  /**
   * The parts of a work queue's pop that may run in parallel: each {@code shared} message, and each
   * partition of {@code ordered} ones.
   */
  static Collection<List<PoppedMessage>> independentParts(List<PoppedMessage> messages) {
    var parts = new LinkedHashMap<Object, List<PoppedMessage>>();
    for (var message : messages) {
      Object key = message.delivery() == DeliveryMode.SHARED ? message : message.partitionId();
      parts.computeIfAbsent(key, first -> new ArrayList<>()).add(message);
    }
    return parts.values();
  }

  /**
   * Distributes the partitions of a {@code span} queue's pop to the idle threads and the calling
   * one. A thread gets several only if the request has named more partitions than that.
   */
  Collection<List<PoppedMessage>> deal(List<PoppedMessage> messages) {
    int threads;
    lock.lock();
    try {
      threads = splitsPops ? idleThreads + 1 : 1;
    } finally {
      lock.unlock();
    }
    if (threads == 1) {
      return List.of(messages);
    }
    var hands = new LinkedHashMap<Integer, List<PoppedMessage>>();
    int dealt = 0;
    for (var part : independentParts(messages)) {
      hands.computeIfAbsent(dealt++ % threads, first -> new ArrayList<>()).addAll(part);
    }
    return hands.values();
  }

  /** Waits for a turn; null once the dispatcher is closed and has no job left. */
  Turn next() {
    lock.lock();
    try {
      idleThreads++;
      while (jobs.isEmpty() && !mayPop() && !closed) {
        turnReady.awaitUninterruptibly();
        waking = false;
      }
      Turn turn = !jobs.isEmpty() ? jobs.remove() : closed ? null : pop(idleThreads, null);
      idleThreads--;
      if (idleThreads > 0 && !waking && (!jobs.isEmpty() || mayPop())) {
        waking = true;
        turnReady.signal();
      }
      return turn;
    } finally {
      lock.unlock();
    }
  }

  /**
   * The next turn of a thread that has finished a job, if that turn is a pop which can be sent at
   * once; else null, so that no ack waits for another job or another thread's pop.
   */
  Pop popWith(AckBatch acks) {
    lock.lock();
    try {
      return jobs.isEmpty() && mayPop() && !closed ? pop(idleThreads + 1, acks) : null;
    } finally {
      lock.unlock();
    }
  }

  private boolean mayPop() {
    return !poppingForAllIdle && !isolating;
  }

  /** A pop that has paused, for the threads that are idle by now. */
  Pop resized(Pop pop) {
    lock.lock();
    try {
      boolean isSized = pop.forAllIdle() && (splitsPops || mode == null);
      return isSized ? pop(Math.max(1, idleThreads + 1 - jobs.size()), pop.acks()) : pop;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Stops the pops, and waits at most {@code nanos} for the open jobs. False at once when another
   * thread has done so; after true, call {@link #endIsolation}.
   */
  boolean isolate(long nanos) {
    lock.lock();
    try {
      if (isolating) {
        return false;
      }
      isolating = true;
      for (long left = nanos; left > 0 && openJobs > 0 && !closed; ) {
        left = jobEnded.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
    }
    return true;
  }

  boolean isIsolating() {
    return isolating;
  }

  /** Suspects come in a row, so one pop of one message follows. */
  void endIsolation() {
    lock.lock();
    try {
      isolating = false;
      mode = null;
      turnReady.signal();
    } finally {
      lock.unlock();
    }
  }

  /** Runs a job that {@link #next} has handed out. */
  Pop run(Job job) {
    try {
      return job.work().get();
    } finally {
      lock.lock();
      try {
        openJobs--;
        jobEnded.signal();
      } finally {
        lock.unlock();
      }
    }
  }

  private Pop pop(int threads, AckBatch acks) {
    if (!splitsPops && mode != null) {
      return new Pop(request, false, acks);
    }
    poppingForAllIdle = true;
    if (mode == null) {
      return new Pop(request.atMost("batch", 1), true, acks);
    }
    var sized =
        mode != DeliveryMode.SHARED ? request.withDefaultBatch(Math.max(threads, BATCH)) : request;
    if (mode == DeliveryMode.SPAN) {
      return new Pop(sized.atLeast("partitions", threads), true, acks);
    }
    var narrowed = sized.atMost("partitions", threads);
    return new Pop(
        mode == DeliveryMode.SHARED ? narrowed.atMost("batch", threads) : narrowed, true, acks);
  }

  /**
   * Ends a pop. Its thread calls {@link #next} right away, which wakes the others.
   *
   * @param seen the mode to pop for from now on; null when the pop brought no job
   */
  void popped(Pop pop, DeliveryMode seen, List<Job> brought) {
    lock.lock();
    try {
      poppingForAllIdle &= !pop.forAllIdle();
      // A queue with both kinds could fill the batch of an ordered pop with jobs for other workers.
      boolean hasBothKinds = mode == DeliveryMode.SHARED && seen == DeliveryMode.ORDERED;
      mode = seen == null || hasBothKinds ? mode : seen;
      jobs.addAll(brought);
      openJobs += brought.size();
    } finally {
      lock.unlock();
    }
  }

  /** Hands out no further pop. */
  void close() {
    lock.lock();
    try {
      closed = true;
      turnReady.signalAll();
      jobEnded.signal();
    } finally {
      lock.unlock();
    }
  }
}
