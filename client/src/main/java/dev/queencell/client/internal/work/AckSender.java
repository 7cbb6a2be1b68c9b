package dev.queencell.client.internal.work;

import dev.queencell.client.AckResult;
import dev.queencell.client.internal.AutoLock;
import dev.queencell.client.internal.json.AckBody;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.function.LongSupplier;

/**
 * Holds a worker's acks for its next pop, and sends them alone if no pop takes them soon.
 *
 * <p>While all pollers are in long polls no pop will come, so an ack leaves at once, and those that
 * arrive during its request share the next one. Near the rate limit they are collected first. The
 * acks of a partition arrive in order, so that a crash repeats no job without the jobs after it.
 * The sender's thread starts with the first ack. Thread-safe.
 */
final class AckSender {
  /** Handlers wait at this bound, and so stop taking messages that they can't ack. */
  private static final int WAITING_MAX = 500;

  private static final long LINGER_MS = 50;

  /**
   * Acks of one lease that are sent in the same request.
   *
   * @param settles how many messages of the lease need no renewal after that request
   * @param hasSuccessors whether acks of the same partition may follow
   */
  record Acks(List<HandlerVerdict> verdicts, Renewal lease, int settles, boolean hasSuccessors) {}

  /** The acks of one request. */
  final class Load {
    final AckBody batch = new AckBody(group);
    private final List<Acks> taken = new ArrayList<>();
    private final List<Renewal> leaseByIndex = new ArrayList<>();
    private boolean hasSuccessors;

    /** False, and nothing added, if the request would grow beyond this size. */
    private boolean add(Acks acks, int bytesMax) {
      if (!batch.addWithin(bytesMax, () -> HandlerVerdict.addAll(acks.verdicts, batch))) {
        return false;
      }
      taken.add(acks);
      leaseByIndex.addAll(Collections.nCopies(batch.size() - leaseByIndex.size(), acks.lease));
      hasSuccessors |= acks.hasSuccessors;
      return true;
    }

    /** Reports the acks that the cell has refused. */
    void check(AckResult result) {
      result.refused().forEach(each -> leaseByIndex.get(each.index()).ackRefused());
      retries.reportRefusal(result);
    }

    /** See {@link AckRetries#send}. */
    void sendAlone(boolean mayBeDone) {
      retries.send(batch, mayBeDone, mayBeDone ? _ -> {} : i -> leaseByIndex.get(i).ackRefused());
    }

    private void settle() {
      taken.forEach(each -> each.lease.settled(each.settles));
      taken.clear();
    }

    private void end() {
      settle();
      try (var _ = lock.acquire()) {
        isBlocked &= !hasSuccessors;
        if (!waiting.isEmpty()) {
          due.signal();
        }
        left.signalAll();
      }
    }
  }

  /** A pop, and the acks that it carries, which may be none. */
  record Ride(PopQuery pop, Load acks) {}

  private final String group;
  private final AckRetries retries;
  private final ThreadFactory threads;
  private final LongSupplier pauseMs;
  private final AutoLock lock = new AutoLock();
  private final Condition due = lock.newCondition();
  private final Condition left = lock.newCondition();
  private final ArrayDeque<Acks> waiting = new ArrayDeque<>();
  private long waitingSinceNanos;

  /** The pollers that can carry acks, and are not in a long poll. */
  private int carriers;

  /** A request is in flight that no later one may overtake. */
  private boolean isBlocked;

  private boolean isUrgent;
  private boolean running;
  private boolean sending;
  private boolean finishing;

  /**
   * @param carriers how many pollers call {@link #board}; 0 if their pops can't carry acks
   * @param pauseMs how long acks are collected for the sake of the rate limit
   */
  AckSender(
      String group, AckRetries retries, int carriers, ThreadFactory threads, LongSupplier pauseMs) {
    this.group = group;
    this.retries = retries;
    this.carriers = carriers;
    this.threads = threads;
    this.pauseMs = pauseMs;
  }

  /** Like {@link #add}, but first waits while the queue of acks is full. */
  void put(Acks acks) {
    try (var _ = lock.acquire()) {
      while (waiting.size() >= WAITING_MAX) {
        left.awaitUninterruptibly();
      }
      add(acks);
    }
  }

  /** Queues acks; their lease is notified once their request has ended, successfully or not. */
  void add(Acks acks) {
    try (var _ = lock.acquire()) {
      if (!running) {
        threads.newThread(this::run).start();
        running = true;
      }
      waiting.add(acks);
      if (waiting.size() == 1) {
        waitingSinceNanos = System.nanoTime();
        due.signal();
      } else if (waiting.size() >= WAITING_MAX) {
        due.signal();
      }
    }
  }

  /** Sends the waiting acks without waiting for a pop. */
  void flush() {
    try (var _ = lock.acquire()) {
      if (!waiting.isEmpty()) {
        isUrgent = true;
        due.signal();
      }
    }
  }

  /** Gives a pop the waiting acks that fit. Call {@link #arrived} when its request has ended. */
  Ride board(PopQuery pop) {
    try (var _ = lock.acquire()) {
      var load = take(pop.carriesAcks() ? PopQuery.BODY_BYTES_MAX : 0);
      flush();
      boolean mayWait =
          !load.hasSuccessors && load.batch.sizeBytes() <= PopQuery.WAITING_BODY_BYTES_MAX;
      var sent = mayWait ? pop : pop.withoutWait();
      if (sent.waitMs() > 0) {
        carriers--;
        load.settle(); // The cell applies the acks before the pop waits, so they need no renewal.
      }
      return new Ride(sent, load);
    }
  }

  void arrived(Ride ride) {
    try (var _ = lock.acquire()) {
      carriers += ride.pop.waitMs() > 0 ? 1 : 0;
    }
    ride.acks.end();
  }

  /** Sends the waiting acks, and waits at most {@code nanos} until that has ended. */
  void awaitIdle(long nanos) {
    try (var _ = lock.acquire()) {
      flush();
      for (long rest = nanos; rest > 0 && (sending || !waiting.isEmpty()); ) {
        rest = left.awaitNanos(rest);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits until every ack has been sent; call it after the last {@link #add}. */
  void finish() {
    try (var _ = lock.acquire()) {
      finishing = true;
      due.signal();
      while (running) {
        left.awaitUninterruptibly();
      }
    }
  }

  private void run() {
    for (var load = awaitLoad(); load != null; load = awaitLoad()) {
      load.sendAlone(false);
      load.end();
    }
  }

  /** Waits until acks must leave alone; null when the sender is finished. */
  private Load awaitLoad() {
    try (var _ = lock.acquire()) {
      sending = false;
      left.signalAll();
      while (!(finishing && waiting.isEmpty())) {
        long nanos = waiting.isEmpty() || isBlocked ? Long.MAX_VALUE : lingerLeftNanos();
        if (nanos <= 0) {
          sending = true;
          return take(Integer.MAX_VALUE);
        }
        try {
          var ignored = due.awaitNanos(nanos);
        } catch (InterruptedException e) {
          isUrgent = true;
        }
      }
      running = false;
      left.signalAll();
      return null;
    }
  }

  private long lingerLeftNanos() {
    if (finishing || waiting.size() >= WAITING_MAX) {
      return 0;
    }
    long ms = Math.max(pauseMs.getAsLong(), carriers > 0 && !isUrgent ? LINGER_MS : 0);
    return waitingSinceNanos + TimeUnit.MILLISECONDS.toNanos(ms) - System.nanoTime();
  }

  private Load take(int bytesMax) {
    var load = new Load();
    while (!isBlocked && !waiting.isEmpty() && load.add(waiting.element(), bytesMax)) {
      waiting.remove();
    }
    isBlocked |= load.hasSuccessors;
    isUrgent &= !waiting.isEmpty();
    left.signalAll();
    return load;
  }
}
