package dev.queencell.client;

import dev.queencell.client.internal.json.JsonText;
import dev.queencell.client.internal.send.Dispatcher;
import dev.queencell.client.internal.send.PendingMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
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

  private final long timeoutMs;
  private final boolean hasDefaultTimeout;
  private final ClientContext context;
  private final Dispatcher dispatcher;

  /** With {@code hasDefaultTimeout}, progress restarts the delivery timeout. */
  Producer(ClientContext context, ProducerOptions options, boolean hasDefaultTimeout) {
    this.context = context;
    this.hasDefaultTimeout = hasDefaultTimeout;
    timeoutMs = options.deliveryTimeoutMs();
    dispatcher = new Dispatcher(context.requests(), options, false);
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
    if (context.instrumentation().equals(Instrumentation.NONE)) {
      var json = JsonText.requireOneValue(payload.clone());
      var message =
          new PendingMessage(
              queue, partition, transactionId, json, NO_FIELDS, timeoutMs, SendException::new);
      return dispatcher.send(message, hasDefaultTimeout);
    }
    return send(
        NewMessage.of(queue, Codec.JSON_BYTES, payload)
            .partition(partition)
            .transactionId(transactionId));
  }

  /** Sends a message that may have headers and a delay, and fails like the other sends. */
  public CompletableFuture<Receipt> send(NewMessage message) throws InterruptedException {
    var watched = context.instrumentation().sending(message.queue);
    try {
      var ready = message.headers(watched.headers()).encoded(context.codecs());
      var future = dispatcher.send(ready.pending(timeoutMs), hasDefaultTimeout);
      var ignored = future.whenComplete((receipt, failure) -> watched.end(failure));
      return future;
    } catch (InterruptedException | RuntimeException e) {
      watched.end(e);
      throw e;
    }
  }

  /** Sends these messages and no further ones; see {@link QueenClient#sendAll}. */
  List<Receipt> sendAllAndClose(List<NewMessage> messages) {
    var identified =
        messages.stream().map(each -> each.encoded(context.codecs()).identified()).toList();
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

  /** Lets a halted partition take messages again. Those that were sent before still fail. */
  public void resume(String queue, @Nullable String partition) {
    dispatcher.resume(queue, partition);
  }

  /**
   * Pushes without lingering, and waits until the futures of all earlier sends are complete.
   *
   * @throws IllegalStateException in a callback of this producer
   */
  public void flush() throws InterruptedException {
    if (!dispatcher.flush()) {
      throw new IllegalStateException("flush in a callback would wait for itself");
    }
  }

  /** Push requests so far, retries included. */
  public long requests() {
    return dispatcher.pushes();
  }

  /** Refuses further sends and flushes. An interrupt ends the wait, and the pushes go on. */
  @Override
  public void close() {
    dispatcher.close();
    try {
      dispatcher.flush();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
