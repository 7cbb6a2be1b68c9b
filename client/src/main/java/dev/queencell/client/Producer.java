package dev.queencell.client;

import dev.queencell.client.Lane.Message;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Batches single messages: collects what is sent within a few milliseconds into pushes, and retries
 * a push that failed for a temporary reason. Thread-safe.
 *
 * <p>A partition's messages are stored in the order of their sends, and exactly once while the
 * queue's deduplication window covers the attempts. A message that fails for good halts its
 * partition: the later ones fail too, until {@link #resume}. Other partitions continue.
 *
 * <p>Futures complete on the producer's threads, and hold up their partitions meanwhile. Code that
 * blocks belongs in a future's {@code Async} methods. The producer itself never waits in a
 * callback: there, {@link #send} may fill the buffer up to twice {@code bufferBytes}, and {@link
 * #close} returns at once.
 *
 * <p>A push is retried after no response, 408, 429 and 5xx, honouring {@code Retry-After}.
 * Partitions that meet back pressure, a failed commit or a full spool (the broker's disk buffer)
 * are retried while others continue. A 413 for too many messages halves this and later batches.
 * After 400, 403 or another 413, the batch is split until only the rejected message fails. Any
 * other status fails the whole push.
 *
 * <p>To recover a halted partition in order, stop sending to it, call {@link #flush} and {@link
 * #resume}, and resend the failed messages. If a failure has {@code outcomeUnknown()}, resend with
 * its {@code transactionId()}.
 */
public final class Producer implements AutoCloseable {
  private static final byte[] NO_FIELDS = {};
  private static final long BACKOFF_NANOS = 500_000_000;
  static final long PACE_MS_MAX = 1_000;

  /** A push of more messages uses its request well, so the next one does not wait. */
  private static final int PACED_MESSAGES_MAX = 50;

  private final long bufferBytes;
  private final long timeoutMs;
  private final boolean hasDefaultTimeout;
  private final LongSupplier shortfallMs;
  private final Outbox outbox;
  private final BatchSender sender;
  private final Instrumentation instrumentation;
  private final Function<Type, Codec<Object>> codecs;

  /**
   * Has a thread only while it has messages.
   *
   * @param shortfallMs that of a {@link RatePace}
   * @param hasDefaultTimeout whether progress restarts the delivery timeout
   */
  Producer(
      BatchSender.Push push,
      LongSupplier shortfallMs,
      ProducerOptions options,
      boolean hasDefaultTimeout,
      Instrumentation instrumentation,
      Function<Type, Codec<Object>> codecs) {
    this.codecs = codecs;
    this.instrumentation = instrumentation;
    bufferBytes = options.bufferBytes();
    timeoutMs = options.deliveryTimeoutMs();
    this.hasDefaultTimeout = hasDefaultTimeout;
    this.shortfallMs = shortfallMs;
    outbox =
        new Outbox(options, () -> Thread.ofVirtual().name("queen-producer").start(this::dispatch));
    sender = new BatchSender(push);
  }

  /** Sends a message under a transaction id that the producer makes. */
  public CompletableFuture<Receipt> send(String queue, @Nullable String partition, byte[] payload)
      throws InterruptedException {
    return send(queue, partition, null, payload);
  }

  /**
   * Sends a message; waits only while the buffer is full. A call that throws has taken no message
   * and halts no partition.
   *
   * @param partition null or empty takes the queue's {@code Default}
   * @param transactionId deduplication key; null or empty lets the producer make one
   * @param payload one JSON value, which is copied
   * @return completes when the message is durable, or with a {@link SendException}; cancelling does
   *     not take the message back
   * @throws IllegalArgumentException when the payload is not one value, or larger than the buffer
   * @throws IllegalStateException when the producer is closed
   * @throws SendException when the buffer stays full for the delivery timeout, or a callback finds
   *     twice the buffer in use
   */
  public CompletableFuture<Receipt> send(
      String queue, @Nullable String partition, @Nullable String transactionId, byte[] payload)
      throws InterruptedException {
    if (instrumentation.equals(Instrumentation.NONE)) {
      return enqueue(Lane.Key.of(queue, partition), transactionId, payload.clone(), NO_FIELDS);
    }
    return send(
        NewMessage.of(queue, Codec.JSON_BYTES, payload)
            .partition(partition)
            .transactionId(transactionId));
  }

  /** Sends a message that may have headers and a delay, and fails like the other sends. */
  public CompletableFuture<Receipt> send(NewMessage message) throws InterruptedException {
    var watched = instrumentation.sending(message.queue);
    try {
      var fields = message.headers(watched.headers()).optionalFields();
      var future =
          enqueue(
              Lane.Key.of(message.queue, message.partition),
              message.transactionId,
              message.encoded(codecs).payload(),
              fields);
      var ignored = future.whenComplete((receipt, failure) -> watched.end(failure));
      return future;
    } catch (InterruptedException | RuntimeException e) {
      watched.end(e);
      throw e;
    }
  }

  /**
   * Sends a message that halts no partition, and withdraws it at a timeout or an interrupt.
   *
   * @param isDefaultWait whether the wait restarts whenever another message is stored
   */
  Receipt sendAndWait(NewMessage sent, long waitMs, boolean isDefaultWait) {
    var key = Lane.Key.of(sent.queue, sent.partition);
    var payload = sent.encoded(codecs).payload();
    var message = new Message(key, sent.transactionId, payload, sent.optionalFields(), waitMs);
    message.isAwaited = true;
    message.progressNanos = isDefaultWait ? sender::storedNanos : null;
    try {
      enqueue(key, message);
      return awaitReceipt(message);
    } catch (ExecutionException e) {
      throw (SendException) e.getCause().fillInStackTrace();
    } catch (TimeoutException e) {
      throw message.withdraw(
          SendException.Reason.TIMED_OUT, sent.queue + ": not delivered in " + waitMs + " ms");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw message.withdraw(SendException.Reason.ABORTED, sent.queue + ": interrupted");
    }
  }

  /** Sends these messages and no further ones; see {@link QueenClient#sendAll}. */
  List<Receipt> sendAllAndClose(List<NewMessage> messages) {
    var identified = messages.stream().map(each -> each.encoded(codecs).identified()).toList();
    var futures = new ArrayList<CompletableFuture<Receipt>>();
    SendException failure;
    try {
      for (var message : identified) {
        futures.add(send(message));
      }
      flush();
      return futures.stream().map(CompletableFuture::join).toList();
    } catch (CompletionException e) {
      failure = (SendException) e.getCause().fillInStackTrace();
    } catch (SendException e) {
      failure = e;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      failure = new SendException(SendException.Reason.ABORTED, "interrupted", null, null, true);
    } finally {
      close();
    }
    throw failure.leaving(
        IntStream.range(0, identified.size())
            .filter(i -> i >= futures.size() || futures.get(i).state() != Future.State.SUCCESS)
            .mapToObj(identified::get)
            .toList());
  }

  private static Receipt awaitReceipt(Message message)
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

  private CompletableFuture<Receipt> enqueue(
      Lane.Key key, String transactionId, byte[] payload, byte[] optionalFields)
      throws InterruptedException {
    var message =
        new Message(
            key,
            "".equals(transactionId) ? null : transactionId,
            payload,
            optionalFields,
            timeoutMs);
    message.progressNanos = hasDefaultTimeout ? sender::storedNanos : null;
    enqueue(key, message);
    return message.future;
  }

  private void enqueue(Lane.Key key, Message message) throws InterruptedException {
    if (message.sizeBytes > bufferBytes) {
      throw new IllegalArgumentException(
          "the message needs %d bytes; bufferBytes is %d"
              .formatted(message.sizeBytes, bufferBytes));
    }
    // An open quote or bracket would reach into the next message; the server checks the rest.
    if (!new JsonText(message.payload).isOneValue()) {
      throw new IllegalArgumentException("the payload is not one JSON value");
    }
    outbox.add(key, message);
  }

  /** Lets a halted partition take messages again. Those that were sent before still fail. */
  public void resume(String queue, @Nullable String partition) {
    outbox.resume(Lane.Key.of(queue, partition));
  }

  /**
   * Pushes without lingering, and waits until the futures of all earlier sends are complete.
   *
   * @throws IllegalStateException in a callback of this producer
   */
  public void flush() throws InterruptedException {
    if (!outbox.flush()) {
      throw new IllegalStateException("flush in a callback would wait for itself");
    }
  }

  /** Push requests so far, retries included. */
  public long requests() {
    return sender.requests();
  }

  /** Refuses further sends and flushes. An interrupt ends the wait, and the pushes go on. */
  @Override
  public void close() {
    outbox.close();
    try {
      outbox.flush();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void dispatch() {
    try {
      for (var next = outbox.take(); !next.isEmpty(); next = outbox.take()) {
        var batch = next;
        Thread.ofVirtual().name("queen-push").start(() -> push(batch));
        long paceMs = batch.size() > PACED_MESSAGES_MAX ? 0 : shortfallMs.getAsLong();
        if (paceMs > 0) {
          // A lone sender gains no larger batch by waiting.
          Thread.sleep(Math.min(PACE_MS_MAX, batch.size() == 1 ? paceMs / 2 : paceMs));
        }
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException("the producer's own thread was interrupted", e);
    }
  }

  private void push(List<Message> batch) {
    long beganNanos = System.nanoTime();
    var backingOff = sender.deliver(batch);
    outbox.pushEnded(batch, System.nanoTime() - beganNanos);
    batch.forEach(Message::completeFuture);
    if (backingOff.isEmpty()) {
      outbox.giveBack(batch);
      return;
    }
    outbox.giveBack(batch.stream().filter(m -> !backingOff.contains(m.lane)).toList());
    var heldBack = batch.stream().filter(m -> backingOff.contains(m.lane)).toList();
    heldBack.forEach(Message::ignoreProgress);
    LockSupport.parkNanos(BACKOFF_NANOS);
    outbox.giveBack(heldBack);
  }
}
