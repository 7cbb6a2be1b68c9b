package dev.queencell.client.spring;

import dev.queencell.client.NewMessage;
import dev.queencell.client.QueenClient;
import dev.queencell.client.Receipt;
import dev.queencell.client.Sender;
import java.time.Duration;
import java.util.UUID;

/**
 * Sends objects as messages. A send returns when the message is durable, and throws as {@link
 * QueenClient#send} does. Thread-safe.
 */
public class QueenTemplate {
  private final Sender client;
  private final PayloadCodecs codecs;

  public QueenTemplate(QueenClient client, PayloadCodecs codecs) {
    this((Sender) client, codecs);
  }

  /** Sends through any sender, such as a test's {@link dev.queencell.client.RecordingSender}. */
  public QueenTemplate(Sender client, PayloadCodecs codecs) {
    this.client = client;
    this.codecs = codecs;
  }

  /** Sends to the partition {@code Default}. */
  public Receipt send(String queue, Object payload) {
    return send(message(queue, payload));
  }

  public Receipt send(String queue, String partition, Object payload) {
    return send(message(queue, payload).partition(partition));
  }

  public Receipt send(NewMessage message) {
    return client.send(message);
  }

  /** Retries until a deadline, as {@link QueenClient#send(NewMessage, Duration)} does. */
  public Receipt send(NewMessage message, Duration timeout) {
    return client.send(message, timeout);
  }

  /**
   * A message to which partition, headers or a delay can be added. It has a transaction id, so that
   * sending it again after a failure stores it once.
   */
  public NewMessage message(String queue, Object payload) {
    return NewMessage.of(queue, codecs.of(payload.getClass()), payload)
        .transactionId(UUID.randomUUID().toString());
  }
}
