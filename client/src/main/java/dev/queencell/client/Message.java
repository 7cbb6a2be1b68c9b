package dev.queencell.client;

import java.util.Map;

/**
 * A consumed message with its decoded payload.
 *
 * @param popped the message as it came, for acks in transactions and for its other fields
 * @param <T> the type of the payload
 */
public record Message<T>(T payload, PoppedMessage popped) {
  /**
   * Works on one message. Returning completes the message; throwing makes the broker deliver it
   * again, up to the queue's retry limit.
   *
   * @param <T> the type of the payload
   */
  @FunctionalInterface
  public interface Handler<T> {
    void handle(Message<T> message) throws Exception;
  }

  public String queue() {
    return popped.queue();
  }

  public String partition() {
    return popped.partition();
  }

  /** Its position in its partition. */
  public long offset() {
    return popped.offset();
  }

  public String transactionId() {
    return popped.transactionId();
  }

  /** Empty when it has none. */
  public Map<String, String> headers() {
    return popped.headers();
  }
}
