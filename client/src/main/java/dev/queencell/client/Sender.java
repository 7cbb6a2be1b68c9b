package dev.queencell.client;

import java.time.Duration;
import java.util.List;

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
}
