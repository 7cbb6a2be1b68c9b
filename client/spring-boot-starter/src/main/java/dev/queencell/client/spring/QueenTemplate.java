package dev.queencell.client.spring;

import dev.queencell.client.NewMessage;
import dev.queencell.client.QueenClient;
import dev.queencell.client.Receipt;
import dev.queencell.client.Sender;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The Spring bean that sends objects as messages. A send returns when the message is durable.
 * Concurrent sends share requests, and retry temporary errors until no message has been stored for
 * a minute; see {@link QueenClient#send(NewMessage)}. Thread-safe.
 */
public class QueenTemplate {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final Sender client;
  private final PayloadCodecs codecs;

  /** Waits at most the given time until a send may begin, and returns the remaining time. */
  private final UnaryOperator<Duration> gate;

  /** Sends through any sender, such as a test's {@link dev.queencell.client.RecordingSender}. */
  public QueenTemplate(Sender client, PayloadCodecs codecs) {
    this(client, codecs, UnaryOperator.identity());
  }

  QueenTemplate(Sender client, PayloadCodecs codecs, UnaryOperator<Duration> gate) {
    this.client = client;
    this.codecs = codecs;
    this.gate = gate;
  }

  /** Sends to the partition {@code Default}. */
  public Receipt send(String queue, Object payload) {
    return send(message(queue, payload));
  }

  public Receipt send(String queue, @Nullable String partition, Object payload) {
    return send(message(queue, payload).partition(partition));
  }

  public Receipt send(NewMessage message) {
    var encoded = message.encoded(codecs::of);
    var left = gate.apply(PATIENCE);
    return left.isPositive() ? client.send(encoded) : client.send(encoded, left);
  }

  /** Retries until a deadline, as {@link QueenClient#send(NewMessage, Duration)} does. */
  public Receipt send(NewMessage message, Duration timeout) {
    return client.send(message.encoded(codecs::of), gate.apply(timeout));
  }

  /** Sends many messages in order, as {@link QueenClient#sendAll} does. */
  public List<Receipt> sendAll(List<NewMessage> messages) {
    var encoded = messages.stream().map(message -> message.encoded(codecs::of)).toList();
    var left = gate.apply(PATIENCE);
    return left.isPositive()
        ? client.sendAll(encoded)
        : encoded.stream().map(message -> client.send(message, left)).toList();
  }

  /**
   * A message to which partition, headers or a delay can be added. It has a transaction id, so that
   * sending it again after a failure stores it once.
   */
  public NewMessage message(String queue, Object payload) {
    return NewMessage.of(queue, codecs.of(payload.getClass()), payload).identified();
  }
}
