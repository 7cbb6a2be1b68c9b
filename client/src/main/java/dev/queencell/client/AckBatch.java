package dev.queencell.client;

import dev.queencell.client.internal.json.AckBody;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds the body of a request that acknowledges a batch of messages, directly as JSON bytes.
 * Reusable after {@link #clear()}; not thread-safe.
 */
public final class AckBatch {
  final AckBody body;

  /**
   * Makes an empty batch.
   *
   * @param group the consumer group that popped; empty means queue mode
   */
  public AckBatch(String group) {
    body = new AckBody(group);
  }

  /** How many acks it holds. */
  public int size() {
    return body.size();
  }

  public AckBatch add(PoppedMessage message, AckStatus status) {
    return add(message, status, null);
  }

  /**
   * Adds an ack with a status.
   *
   * @param error the reason, kept with a dead letter; null sends none
   */
  public AckBatch add(PoppedMessage message, AckStatus status, @Nullable String error) {
    body.add(message.row, status, error);
    return this;
  }

  /**
   * Completes messages of one pop, in the pop's order. In a {@code span} queue an ack also
   * completes the earlier messages of its partition, so only the last one there gets an item: the
   * batch may have fewer items than messages.
   */
  public AckBatch complete(List<PoppedMessage> messages) {
    body.complete(messages.stream().map(message -> message.row).toList());
    return this;
  }

  /**
   * Gives back a message whose processing has not started, which costs it no retry and no backoff.
   * In a {@code span} queue the later messages of its partition go back too.
   */
  public AckBatch giveBack(PoppedMessage message) {
    body.giveBack(message.row);
    return this;
  }

  /**
   * Has a message delivered again after a delay of at least a second, which costs it no retry. A
   * partition that keeps order waits too.
   */
  public AckBatch postpone(PoppedMessage message, Duration delay) {
    body.postpone(message.row, delay);
    return this;
  }

  /** Empties it for the next request. */
  public AckBatch clear() {
    body.clear();
    return this;
  }
}
