package dev.queencell.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * Sends the acks of a work queue's messages, one request at a time and in the order of their
 * verdicts. A lone ack leaves at once, and those that arrive during a request share the next one.
 * The sender's thread starts with the first ack. Thread-safe.
 */
final class AckSender {
  /** Handlers wait at this bound, and so stop taking messages that they can't ack. */
  private static final int WAITING_MAX = 500;

  private record Waiting(Consumer<AckBatch> verdict, Runnable whenSent) {}

  private final String group;
  private final Consumer<AckBatch> send;
  private final ThreadFactory threads;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private List<Waiting> waiting = new ArrayList<>();
  private boolean running;
  private boolean sending;
  private boolean finishing;

  /**
   * Makes a sender.
   *
   * @param send sends a batch, and never throws
   */
  AckSender(String group, Consumer<AckBatch> send, ThreadFactory threads) {
    this.group = group;
    this.send = send;
    this.threads = threads;
  }

  /**
   * Queues an ack, which {@code verdict} adds to a batch; {@code whenSent} runs once its request
   * has ended, well or not.
   */
  void add(Consumer<AckBatch> verdict, Runnable whenSent) {
    lock.lock();
    try {
      if (!running) {
        threads.newThread(this::run).start();
        running = true;
      }
      while (waiting.size() >= WAITING_MAX) {
        changed.awaitUninterruptibly();
      }
      waiting.add(new Waiting(verdict, whenSent));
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
      acks.clear();
      taken.forEach(each -> each.verdict().accept(acks));
      send.accept(acks);
      taken.forEach(each -> each.whenSent().run());
    }
  }

  /** Waits for acks; empty when the sender is finished. */
  private List<Waiting> take() {
    lock.lock();
    try {
      sending = false;
      while (waiting.isEmpty() && !finishing) {
        changed.awaitUninterruptibly();
      }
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
