package dev.queencell.client.internal.send;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.queencell.client.ProducerOptions;
import dev.queencell.client.SendException.Reason;
import dev.queencell.client.internal.AutoLock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Condition;

/**
 * Buffers a producer's pending messages, in one queue (a lane) for each partition. Only one push at
 * a time holds a lane, from {@link #take} to {@link #giveBack}, which keeps the partition's order.
 * Lanes are served round robin, and an empty lane is removed unless a failure has halted it.
 * Thread-safe.
 */
final class Outbox {
  private final ProducerOptions options;
  private final AutoLock lock = new AutoLock();
  private final Condition work = lock.newCondition();
  private final Condition progress = lock.newCondition();
  private final Map<Lane.Key, Lane> lanes = new HashMap<>();

  /** Lanes with pending messages; a halted one stays here after its partition was resumed. */
  private final Set<Lane> pending = new HashSet<>();

  /** Lanes with waiting messages that no push holds. */
  private final ArrayDeque<Lane> ready = new ArrayDeque<>();

  /** Threads that run the callbacks of a push, whose lanes they hold meanwhile. */
  private final Set<Thread> completing = new HashSet<>();

  private final UploadWindow window = new UploadWindow();
  private final ReturningSenders returning = new ReturningSenders();
  private long readyMessages;
  private long usedBytes;
  private int pushes;

  /** Threads that wait for results or buffer space; no message lingers meanwhile. */
  private int hurrying;

  private boolean closed;

  /** Starts a thread that calls {@link #take} once. */
  private final Runnable startDispatch;

  /** Whether such a thread has yet to take its messages. */
  private boolean dispatching;

  Outbox(ProducerOptions options, Runnable startDispatch) {
    this.startDispatch = startDispatch;
    this.options = options;
  }

  /**
   * Waits for buffer space and queues the message; a message of a halted partition fails at once.
   */
  void add(PendingMessage message) throws InterruptedException {
    if (message.sizeBytes > options.bufferBytes()) {
      throw new IllegalArgumentException(
          "the message needs %d bytes; bufferBytes is %d"
              .formatted(message.sizeBytes, options.bufferBytes()));
    }
    try (var _ = lock.acquire()) {
      awaitCapacity(message);
      var lane = lanes.computeIfAbsent(message.key, Lane::new);
      message.lane = lane;
      if (lane.halt != null) {
        message.failAsHalted();
        message.completeFuture();
        return;
      }
      usedBytes += message.sizeBytes;
      lane.waiting.add(message);
      if (lane.sent++ == 0) {
        pending.add(lane);
        ready.add(lane);
      }
      if (!lane.taken && ++readyMessages == options.batchMessages()) {
        work.signal();
      }
      if (returning.arrived()) {
        work.signal();
      }
      dispatchIfPossible();
    }
  }

  private boolean canPush() {
    return !ready.isEmpty() && pushes < options.pushesMax() && !window.isFull();
  }

  private void dispatchIfPossible() {
    if (!dispatching && canPush()) {
      startDispatch.run();
      dispatching = true;
    }
  }

  private void awaitCapacity(PendingMessage message) throws InterruptedException {
    long leftNanos = MILLISECONDS.toNanos(message.timeoutMs);
    while (!closed && message.sizeBytes > options.bufferBytes() - usedBytes) {
      if (completing.contains(Thread.currentThread())) {
        // Only the lanes that this thread holds may be able to free buffer space, so it can't wait.
        if (usedBytes + message.sizeBytes - options.bufferBytes() > options.bufferBytes()) {
          throw message.withdraw(
              Reason.TIMED_OUT, "the buffer and its reserve for callbacks are full");
        }
        return;
      }
      if (leftNanos <= 0) {
        throw message.withdraw(
            Reason.TIMED_OUT, "the buffer stayed full for " + message.timeoutMs + " ms");
      }
      leftNanos = hurry(leftNanos);
    }
    if (closed) {
      throw new IllegalStateException("the producer is closed");
    }
  }

  @SuppressWarnings("WaitNotInLoop") // the callers loop
  private long hurry(long mostNanos) throws InterruptedException {
    hurrying++;
    work.signal();
    try {
      return progress.awaitNanos(mostNanos);
    } finally {
      hurrying--;
    }
  }

  /** Waits until a push is due and returns its messages, lane by lane; empty if none can start. */
  List<PendingMessage> take() throws InterruptedException {
    try (var _ = lock.acquire()) {
      List<PendingMessage> batch = List.of();
      while (batch.isEmpty() && canPush()) {
        long now = System.nanoTime();
        long age = now - ready.getFirst().waiting.getFirst().sentNanos;
        long linger =
            Math.max(MILLISECONDS.toNanos(options.lingerMs()) - age, returning.waitNanos(now));
        if (linger <= 0 || closed || hurrying > 0 || readyMessages >= options.batchMessages()) {
          pushes++;
          batch = gather();
        } else {
          work.awaitNanos(linger);
        }
      }
      dispatching = false;
      dispatchIfPossible();
      return batch;
    }
  }

  private List<PendingMessage> gather() {
    var batch = new ArrayList<PendingMessage>();
    long bytes = 0;
    while (!ready.isEmpty() && fits(ready.getFirst(), batch.size(), bytes)) {
      var lane = ready.removeFirst();
      lane.taken = true;
      readyMessages -= lane.waiting.size();
      while (!lane.waiting.isEmpty() && fits(lane, batch.size(), bytes)) {
        bytes += lane.waiting.getFirst().sizeBytes;
        batch.add(lane.waiting.removeFirst());
      }
    }
    window.began(bytes);
    return batch;
  }

  private boolean fits(Lane lane, int messages, long bytes) {
    return messages == 0
        || (messages < options.batchMessages()
            && bytes + lane.waiting.getFirst().sizeBytes <= options.batchBytes());
  }

  /**
   * Frees a push's slot and the memory of its settled messages, whose futures this thread completes
   * next.
   */
  void pushEnded(List<PendingMessage> batch, long tookNanos) {
    try (var _ = lock.acquire()) {
      pushes--;
      window.ended(PendingMessage.sizeBytes(batch), tookNanos);
      if (batch.getFirst().isAwaited) {
        returning.released(batch.size(), tookNanos, System.nanoTime());
      }
      completing.add(Thread.currentThread());
      for (var message : batch) {
        usedBytes -= message.settled() ? message.sizeBytes : 0;
      }
      dispatchIfPossible();
      progress.signalAll();
    }
  }

  /** Takes back all that a push took of some lanes; unsettled messages are first in line again. */
  void giveBack(List<PendingMessage> messages) {
    try (var _ = lock.acquire()) {
      completing.remove(Thread.currentThread());
      for (var message : messages.reversed()) {
        if (message.settled()) {
          message.lane.completed++;
        } else {
          message.lane.waiting.addFirst(message);
        }
      }
      for (var message : messages) {
        if (message.lane.taken) {
          release(message.lane);
        }
      }
      work.signal();
      dispatchIfPossible();
      progress.signalAll();
    }
  }

  private void release(Lane lane) {
    lane.taken = false;
    if (!lane.waiting.isEmpty()) {
      ready.add(lane);
      readyMessages += lane.waiting.size();
      return;
    }
    pending.remove(lane);
    if (lane.halt == null) {
      lanes.remove(lane.key);
    }
  }

  /** Lets a halted partition begin a new lane; the old lane's messages still fail. */
  void resume(Lane.Key key) {
    try (var _ = lock.acquire()) {
      lanes.computeIfPresent(key, (same, lane) -> lane.halt == null ? lane : null);
    }
  }

  /** Waits until all earlier messages are completed; false in a callback, which can't wait. */
  boolean flush() throws InterruptedException {
    try (var _ = lock.acquire()) {
      if (completing.contains(Thread.currentThread())) {
        return false;
      }
      var awaited = new HashMap<Lane, Long>();
      pending.forEach(lane -> awaited.put(lane, lane.sent));
      for (var entry : awaited.entrySet()) {
        while (entry.getKey().completed < entry.getValue()) {
          hurry(Long.MAX_VALUE);
        }
      }
      return true;
    }
  }

  /** Refuses further messages. */
  void close() {
    try (var _ = lock.acquire()) {
      closed = true;
      work.signal();
      progress.signalAll();
    }
  }
}
