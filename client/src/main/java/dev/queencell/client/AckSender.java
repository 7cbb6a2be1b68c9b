package dev.queencell.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Sends the acks of a work queue's messages, one request at a time and in the order of their
 * verdicts. A lone ack leaves at once, and those that arrive during a request share the next one.
 * Near the rate limit, acks are gathered first. The sender's thread starts with the first ack.
 * Thread-safe.
 */
final class AckSender {
  /** Handlers wait at this bound, and so stop taking messages that they can't ack. */
  private static final int WAITING_MAX = 500;

  private record Waiting(Delivery.Verdict verdict, Renewal lease) {}

  private final String group;
  private final AckRetries retries;
  private final ThreadFactory threads;
  private final LongSupplier gatherMs;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private List<Waiting> waiting = new ArrayList<>();
  private boolean running;
  private boolean sending;
  private boolean finishing;

  AckSender(String group, AckRetries retries, ThreadFactory threads, LongSupplier gatherMs) {
    this.gatherMs = gatherMs;
    this.group = group;
    this.retries = retries;
    this.threads = threads;
  }

  /** Queues an ack; its lease is told once its request has ended, well or not. */
  void add(Delivery.Verdict verdict, Renewal lease) {
    lock.lock();
    try {
      if (!running) {
        threads.newThread(this::run).start();
        running = true;
      }
      while (waiting.size() >= WAITING_MAX) {
        changed.awaitUninterruptibly();
      }
      waiting.add(new Waiting(verdict, lease));
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Whether no ack waits or is under way, so that one sent by another way overtakes none. */
  boolean isIdle() {
    lock.lock();
    try {
      return !sending && waiting.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Waits until no ack waits or is under way, or for so long. */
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

  private void send(List<Waiting> taken, AckBatch acks) {
    taken.forEach(each -> each.verdict().addTo(acks));
    retries.send(acks, false, index -> taken.get(index).lease().ackRefused());
    taken.forEach(each -> each.lease().messageAcked());
  }

  /** Waits for acks; empty when the sender is finished. */
  private List<Waiting> take() {
    lock.lock();
    try {
      sending = false;
      changed.signalAll();
      while (waiting.isEmpty() && !finishing) {
        changed.awaitUninterruptibly();
      }
      awaitWhile(
          () -> !finishing && waiting.size() < WAITING_MAX,
          TimeUnit.MILLISECONDS.toNanos(gatherMs.getAsLong()));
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
