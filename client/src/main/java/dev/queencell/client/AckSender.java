package dev.queencell.client;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Batches and sends the acks of a consume loop, one request at a time and in the order in which
 * they were added. A single ack is sent at once, and acks that arrive during a request share the
 * next one. Near the rate limit, acks are collected first, and may be piggybacked on a pop. The
 * sender's thread starts with the first ack. Thread-safe.
 */
final class AckSender {
  /** Handlers wait at this bound, and so stop taking messages that they can't ack. */
  private static final int WAITING_MAX = 500;

  /**
   * Acks of one lease that are sent in the same request.
   *
   * @param settles how many messages of the lease need no renewal after that request
   * @param isIndependent whether they may be reordered with all other acks
   */
  record Acks(List<HandlerVerdict> verdicts, Renewal lease, int settles, boolean isIndependent) {}

  private final String group;
  private final AckRetries retries;
  private final ThreadFactory threads;
  private final LongSupplier gatherMs;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private List<Acks> waiting = new ArrayList<>();
  private boolean running;
  private boolean sending;
  private boolean finishing;

  AckSender(String group, AckRetries retries, ThreadFactory threads, LongSupplier gatherMs) {
    this.gatherMs = gatherMs;
    this.group = group;
    this.retries = retries;
    this.threads = threads;
  }

  /** Like {@link #add}, but first waits while the queue of acks is full. */
  void put(Acks acks) {
    lock.lock();
    try {
      while (waiting.size() >= WAITING_MAX) {
        changed.awaitUninterruptibly();
      }
      add(acks);
    } finally {
      lock.unlock();
    }
  }

  /** Queues acks; their lease is notified once their request has ended, successfully or not. */
  void add(Acks acks) {
    lock.lock();
    try {
      if (!running) {
        threads.newThread(this::run).start();
        running = true;
      }
      waiting.add(acks);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Adds the waiting independent acks to those of a pop, if all of them fit.
   *
   * @param own the acks that the pop has; null for none
   * @return the acks that the pop has now
   */
  AckBatch joinedWith(AckBatch own, Predicate<AckBatch> fits) {
    lock.lock();
    try {
      var taken = waiting.stream().filter(Acks::isIndependent).toList();
      if (taken.isEmpty()) {
        return own;
      }
      var all = new AckBatch(group);
      if (own != null) {
        all.addAll(own);
      }
      taken.forEach(each -> HandlerVerdict.addAll(each.verdicts, all));
      if (!fits.test(all)) {
        return own;
      }
      waiting.removeIf(Acks::isIndependent);
      taken.forEach(each -> each.lease.settled(each.settles));
      changed.signalAll();
      return all;
    } finally {
      lock.unlock();
    }
  }

  /** Whether no ack is waiting or in flight, so that an ack sent on another path overtakes none. */
  boolean isIdle() {
    lock.lock();
    try {
      return !sending && waiting.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Waits at most {@code nanos} until no ack is waiting or in flight. */
  void awaitIdle(long nanos) {
    lock.lock();
    try {
      awaitWhile(() -> !isIdle(), nanos);
    } finally {
      lock.unlock();
    }
  }

  private void awaitWhile(BooleanSupplier condition, long nanos) {
    try {
      for (long left = nanos; left > 0 && condition.getAsBoolean(); ) {
        left = changed.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits until every ack has been sent; call it after the last {@link #add}. */
  void finish() {
    lock.lock();
    try {
      finishing = true;
      changed.signalAll();
      while (running) {
        changed.awaitUninterruptibly();
      }
    } finally {
      lock.unlock();
    }
  }

  private void run() {
    var acks = new AckBatch(group);
    for (var taken = take(); !taken.isEmpty(); taken = take()) {
      send(taken, acks.clear());
    }
  }

  private void send(List<Acks> taken, AckBatch acks) {
    var leases = new ArrayList<Renewal>();
    for (var each : taken) {
      HandlerVerdict.addAll(each.verdicts, acks);
      leases.addAll(Collections.nCopies(acks.size() - leases.size(), each.lease));
    }
    retries.send(acks, false, index -> leases.get(index).ackRefused());
    taken.forEach(each -> each.lease.settled(each.settles));
  }

  /** Waits for acks; empty when the sender is finished. */
  private List<Acks> take() {
    lock.lock();
    try {
      sending = false;
      changed.signalAll();
      do {
        while (waiting.isEmpty() && !finishing) {
          changed.awaitUninterruptibly();
        }
        awaitWhile(
            () -> !finishing && !waiting.isEmpty() && waiting.size() < WAITING_MAX,
            TimeUnit.MILLISECONDS.toNanos(gatherMs.getAsLong()));
      } while (waiting.isEmpty() && !finishing);
      var taken = waiting;
      waiting = new ArrayList<>();
      running = !taken.isEmpty();
      sending = running;
      changed.signalAll();
      return taken;
    } finally {
      lock.unlock();
    }
  }
}
