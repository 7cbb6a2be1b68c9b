package dev.queencell.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** Sends messages: a {@link QueenClient}, or in a test a {@link RecordingSender}. */
public interface Sender {
  /** Sends a value as JSON, to the partition {@code Default}. */
  default Receipt send(String queue, Object payload) {
    return send(NewMessage.of(queue, payload));
  }

  /** Returns once the message is durable; see {@link QueenClient#send(NewMessage)}. */
  Receipt send(NewMessage message);

  /** Retries until a deadline; see {@link QueenClient#send(NewMessage, Duration)}. */
  Receipt send(NewMessage message, Duration timeout);

  /** Sends messages in order; see {@link QueenClient#sendAll}. */
  default List<Receipt> sendAll(List<NewMessage> messages) {
    return messages.stream().map(this::send).toList();
  }

  /**
   * The message with the caller's trace in its headers, for an outbox that {@linkplain #offer
   * offers} it later.
   */
  default NewMessage traced(NewMessage message) {
    return message;
  }

  /**
   * Sends messages for an outbox, which keeps those that fail. It leaves their headers as they are,
   * and retries only within the timeout. A failure stops the later messages of its partition.
   *
   * @return a completed result for each message, or for each up to a failure; a failure is a {@link
   *     SendException}
   */
  default List<Future<Receipt>> offer(List<NewMessage> messages, Duration timeout) {
    var results = new ArrayList<Future<Receipt>>();
    for (var message : messages) {
      try {
        results.add(CompletableFuture.completedFuture(send(message, timeout)));
      } catch (RuntimeException e) {
        var failure = new SendException("not sent", e, message.transactionId);
        results.add(CompletableFuture.failedFuture(failure));
        break;
      }
    }
    return results;
  }
}
