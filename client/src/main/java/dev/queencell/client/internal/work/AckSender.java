package dev.queencell.client.internal.work;

import dev.queencell.client.AckResult;
import dev.queencell.client.internal.AutoLock;
import dev.queencell.client.internal.json.AckBody;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.Condition;

/**
 * Holds a worker's acks for its next pop, and sends them alone if no pop leaves soon.
 *
 * <p>Those of a run never overtake each other, so a crash repeats no job without the jobs after it.
 * The sender's thread starts with the first ack. Thread-safe.
 */
final class AckSender {
  /** No pop leaves beyond this bound, so a worker takes no jobs that it can't ack. */
  private static final int WAITING_MAX = 500;

  /** A lane whose acks keep their order. */
  static final class Run {
    private boolean hasEnded;
  }

  /**
   * Acks of one lane that are sent in the same request.
   *
   * @param settles how many jobs of the lease need no renewal after that request
   * @param run null for a lone job without order
   */
  record Acks(
      List<HandlerVerdict> verdicts, Renewal lease, int settles, Run run, boolean endsLane) {}

  /** The acks of one request. */
  final class Load {
    final AckBody batch = new AckBody(group);
    private final List<Acks> taken = new ArrayList<>();
    private final List<Renewal> leaseByIndex = new ArrayList<>();

    /** Those of which further acks may follow. */
    private final Set<Run> openRuns = new HashSet<>();

    /** False, and nothing added, if the request would grow beyond this size. */
    private boolean add(Acks acks, int bytesMax) {
      if (!batch.addWithin(bytesMax, () -> HandlerVerdict.addAll(acks.verdicts, batch))) {
        return false;
      }
      taken.add(acks);
      leaseByIndex.addAll(Collections.nCopies(batch.size() - leaseByIndex.size(), acks.lease));
      var ignored = acks.endsLane ? openRuns.remove(acks.run) : openRuns.add(acks.run);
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
        if (unconfirmed.removeAll(openRuns)) {
          due.signal();
        }
      }
    }
  }

  /** The acks that a pop carries, which may be none, and whether it is a long poll. */
  record Ride(Load acks, boolean waits) {}

  private final String group;
  private final Rules rules;
  private final AckRetries retries;
  private final AutoLock lock = new AutoLock();
  private final Condition due = lock.newCondition();
  private final Condition left = lock.newCondition();
  private final ArrayDeque<Acks> waiting = new ArrayDeque<>();

  /** The open runs of the requests in flight. */
  private final Set<Run> unconfirmed = new HashSet<>();

  private long dueNanos;

  /** The pollers that are not in a long poll. */
  private int carriers;

  private boolean running;
  private boolean sending;
  private boolean finishing;

  AckSender(String group, Rules rules, AckRetries retries, int pollers) {
    this.group = group;
    this.rules = rules;
    this.retries = retries;
    carriers = pollers;
  }

  /** Queues acks; their lease is notified once their request has ended, successfully or not. */
  void add(Acks acks) {
    try (var _ = lock.acquire()) {
      if (acks.run != null) {
        acks.run.hasEnded = acks.endsLane;
      }
      if (acks.verdicts.isEmpty()) {
        acks.lease.settled(acks.settles);
        return;
      }
      if (!running) {
        new LoopThread(this::run, "queen-acks").start();
        running = true;
      }
      double ms = rules.ackDelayMs(acks.run != null, acks.endsLane, carriers == 0);
      if (waiting.isEmpty() || ms == 0) {
        dueNanos = System.nanoTime() + (long) (ms * 1e6);
        due.signal();
      }
      waiting.add(acks);
    }
  }

  /** Sends the waiting acks without waiting for a pop, unless the rate limit is near. */
  void hurry() {
    if (rules.pauseMs() == 0) {
      flush();
    }
  }

  void flush() {
    try (var _ = lock.acquire()) {
      dueNanos = System.nanoTime();
      due.signal();
    }
  }

  /** Gives a pop the waiting acks that fit. Call {@link #arrived} when its request has ended. */
  Ride board(Rules.Pop pop, PopQuery query) {
    try (var _ = lock.acquire()) {
      while (waiting.size() > WAITING_MAX) {
        flush();
        left.awaitUninterruptibly();
      }
      var load = take(query.carriesAcks() ? PopQuery.BODY_BYTES_MAX : 0, pop.carriesOpenRuns());
      // The idle handlers may be waiting for the partitions of those that are left.
      if (pop.idle() > 0 && waiting.stream().anyMatch(Acks::endsLane)) {
        hurry();
      }
      boolean mayWait = rules.mayWait(pop, load.batch.sizeBytes(), !load.openRuns.isEmpty());
      var ride = new Ride(load, mayWait && query.waitMs() > 0);
      if (ride.waits) {
        carriers--;
        load.settle(); // The cell applies the acks before the pop waits, so they need no renewal.
      }
      return ride;
    }
  }

  void arrived(Ride ride) {
    try (var _ = lock.acquire()) {
      carriers += ride.waits ? 1 : 0;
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
      flush();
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
        long nanos = dueNanos - System.nanoTime();
        sending = nanos <= 0 && waiting.stream().anyMatch(acks -> !unconfirmed.contains(acks.run));
        if (sending) {
          return take(Integer.MAX_VALUE, true);
        }
        try {
          var ignored = due.awaitNanos(nanos > 0 ? nanos : Long.MAX_VALUE);
        } catch (InterruptedException e) {
          flush();
        }
      }
      running = false;
      left.signalAll();
      return null;
    }
  }

  private Load take(int bytesMax, boolean takesOpenRuns) {
    var load = new Load();
    for (var each = waiting.iterator(); each.hasNext(); ) {
      var acks = each.next();
      var run = acks.run;
      if (run == null || (!unconfirmed.contains(run) && (takesOpenRuns || run.hasEnded))) {
        if (!load.add(acks, bytesMax)) {
          break;
        }
        each.remove();
      }
    }
    unconfirmed.addAll(load.openRuns);
    left.signalAll();
    return load;
  }
}
