package dev.queencell.client.internal.send;

import dev.queencell.client.ProducerOptions;
import dev.queencell.client.Receipt;
import dev.queencell.client.SendException;
import dev.queencell.client.SendException.Reason;
import dev.queencell.client.internal.http.RatePace;
import dev.queencell.client.internal.http.Requests;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/**
 * Gathers single messages into pushes: they wait in an {@link Outbox}, from which a {@link
 * BatchSender} takes them. Each push has one thread, which waits for its batch and sends it.
 * Thread-safe.
 */
public final class Dispatcher {
  private static final long BACKOFF_NANOS = 500_000_000;

  public static final long PACE_MS_MAX = 1_000;

  /** A push of more messages uses its request well, so the next one does not wait. */
  private static final int PACED_MESSAGES_MAX = 50;

  private final Outbox outbox;
  private final BatchSender sender;
  private final RatePace pace;

  /** Whether it serves a client's blocking sends, which slow down near the rate limit. */
  private final boolean isShared;

  private volatile long pacedUntilNanos = System.nanoTime();

  public Dispatcher(Requests requests, ProducerOptions options, boolean isShared) {
    this.isShared = isShared;
    pace = requests.pace();
    sender = new BatchSender(requests);
    outbox = new Outbox(options, () -> Thread.ofVirtual().name("queen-push").start(this::dispatch));
  }

  /** Pushes a batch on the caller's thread, and waits for no queue; see {@code Sender.offer}. */
  public static List<Future<Receipt>> offer(Requests requests, List<PendingMessage> batch) {
    var lanes = new HashMap<Lane.Key, Lane>();
    batch.forEach(message -> message.lane = lanes.computeIfAbsent(message.key, Lane::new));
    new BatchSender(requests).deliver(batch);
    for (var message : batch) {
      if (!message.settled()) {
        message.fail(Reason.TIMED_OUT, "held back by its queue", message.setback);
      }
      message.completeFuture();
    }
    return batch.stream().<Future<Receipt>>map(message -> message.future).toList();
  }

  /** With {@code restartsTimeout}, the timeout restarts whenever another message is stored. */
  public CompletableFuture<Receipt> send(PendingMessage message, boolean restartsTimeout)
      throws InterruptedException {
    message.progressNanos = restartsTimeout ? sender::storedNanos : null;
    outbox.add(message);
    return message.future;
  }

  /** Sends a message that halts no partition, and withdraws it at a timeout or an interrupt. */
  public Receipt sendAndWait(PendingMessage message, boolean restartsTimeout) {
    message.isAwaited = true;
    try {
      var ignored = send(message, restartsTimeout);
      return awaitReceipt(message);
    } catch (ExecutionException e) {
      throw (SendException) e.getCause().fillInStackTrace();
    } catch (TimeoutException e) {
      var text = message.key.queue() + ": not delivered in " + message.timeoutMs + " ms";
      throw message.withdraw(Reason.TIMED_OUT, text);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw message.withdraw(Reason.ABORTED, message.key.queue() + ": interrupted");
    }
  }

  private static Receipt awaitReceipt(PendingMessage message)
      throws InterruptedException, ExecutionException, TimeoutException {
    while (true) {
      try {
        return message.future.get(message.leftMs(System.nanoTime()), TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        if (message.leftMs(System.nanoTime()) <= 0) {
          throw e;
        }
      }
    }
  }

  public void resume(String queue, String partition) {
    outbox.resume(new Lane.Key(queue, partition));
  }

  /** Waits until all earlier messages are completed; false in a callback, which can't wait. */
  public boolean flush() throws InterruptedException {
    return outbox.flush();
  }

  /** Refuses further messages. */
  public void close() {
    outbox.close();
  }

  /** Push requests so far, retries included. */
  public long pushes() {
    return sender.pushes();
  }

  private void dispatch() {
    List<PendingMessage> batch;
    try {
      TimeUnit.NANOSECONDS.sleep(pacedUntilNanos - System.nanoTime());
      batch = outbox.take();
    } catch (InterruptedException e) {
      throw new IllegalStateException("the producer's own thread was interrupted", e);
    }
    if (batch.isEmpty()) {
      return;
    }
    long paceMs = isShared && batch.size() <= PACED_MESSAGES_MAX ? pace.shortfallMs() : 0;
    // A lone sender gains no larger batch by waiting.
    long pauseMs = Math.min(PACE_MS_MAX, batch.size() == 1 ? paceMs / 2 : paceMs);
    pacedUntilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(pauseMs);
    push(batch);
  }

  private void push(List<PendingMessage> batch) {
    long beganNanos = System.nanoTime();
    var backingOff = sender.deliver(batch);
    outbox.pushEnded(batch, System.nanoTime() - beganNanos);
    batch.forEach(PendingMessage::completeFuture);
    if (backingOff.isEmpty()) {
      outbox.giveBack(batch);
      return;
    }
    outbox.giveBack(batch.stream().filter(m -> !backingOff.contains(m.lane)).toList());
    var heldBack = batch.stream().filter(m -> backingOff.contains(m.lane)).toList();
    heldBack.forEach(PendingMessage::ignoreProgress);
    LockSupport.parkNanos(BACKOFF_NANOS);
    outbox.giveBack(heldBack);
  }
}
