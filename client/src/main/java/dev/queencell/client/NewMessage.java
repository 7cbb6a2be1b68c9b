package dev.queencell.client;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A message to send. Immutable: each method returns a changed copy. */
public final class NewMessage {
  private static final byte[] HEADERS = JsonBytes.ascii(",\"headers\":");
  private static final byte[] DELAY = JsonBytes.ascii(",\"delaySeconds\":");
  private static final Duration DELAY_MAX = Duration.ofDays(365);
  private static final Codec<Object> ANY_VALUE = Codec.json(Object.class);

  final String queue;
  final byte[] payload;
  final String partition;
  final String transactionId;
  private final long delaySeconds;
  private final Map<String, String> headers;

  private NewMessage(
      String queue,
      byte[] payload,
      String partition,
      String transactionId,
      long delaySeconds,
      Map<String, String> headers) {
    this.queue = Objects.requireNonNull(queue, "queue");
    this.payload = payload;
    this.partition = partition;
    this.transactionId = transactionId;
    this.delaySeconds = delaySeconds;
    this.headers = headers;
  }

  /** A message whose payload is a text, as {@link Codec#TEXT} writes it. */
  public static NewMessage of(String queue, String text) {
    return of(queue, Codec.TEXT, text);
  }

  /** A message whose payload is a value, as {@link Codec#json(Class)} writes it. */
  public static NewMessage of(String queue, Object value) {
    return of(queue, ANY_VALUE, value);
  }

  /**
   * A message whose payload is a value.
   *
   * @throws IllegalArgumentException when the codec fails, or does not return one JSON value
   */
  public static <T extends @Nullable Object> NewMessage of(String queue, Codec<T> codec, T value) {
    byte[] payload;
    try {
      payload = codec.encode(value);
    } catch (IOException e) {
      throw new IllegalArgumentException("the payload can't be encoded: " + e.getMessage(), e);
    }
    if (!new JsonText("send", payload).isOneValue()) {
      throw new IllegalArgumentException("the payload is not one JSON value");
    }
    return new NewMessage(queue, payload, null, null, 0, Map.of());
  }

  /** Messages of one partition keep their order; without one it is {@code Default}. */
  public NewMessage partition(@Nullable String name) {
    return new NewMessage(queue, payload, name, transactionId, delaySeconds, headers);
  }

  /** The key by which the partition stores a repeated message once. */
  public NewMessage transactionId(@Nullable String id) {
    return new NewMessage(queue, payload, partition, id, delaySeconds, headers);
  }

  /**
   * Holds the message back, and unless the queue is shared, the later messages of its partition. In
   * a queue that is not declared as shared or ordered, the cell refuses a delayed message without a
   * partition.
   *
   * @param delay up to 365 days; rounded up to whole seconds
   */
  public NewMessage delay(Duration delay) {
    if (delay.isNegative() || delay.compareTo(DELAY_MAX) > 0) {
      throw new IllegalArgumentException("the delay is " + delay + "; it takes 0 to 365 days");
    }
    long seconds = delay.plusSeconds(1).minusNanos(1).toSeconds();
    return new NewMessage(queue, payload, partition, transactionId, seconds, headers);
  }

  public NewMessage header(String name, String value) {
    return headers(Map.of(name, value));
  }

  /** Adds headers. The broker keeps up to 32, of 4,096 bytes together. */
  public NewMessage headers(Map<String, String> more) {
    if (more.isEmpty()) {
      return this;
    }
    var all = new LinkedHashMap<>(headers);
    all.putAll(more);
    return new NewMessage(queue, payload, partition, transactionId, delaySeconds, all);
  }

  /** The message with a generated transaction id, unless it has one. */
  public NewMessage identified() {
    return hasId() ? this : transactionId(new TransactionIds().next());
  }

  boolean hasId() {
    return transactionId != null && !transactionId.isEmpty();
  }

  /** The fields for headers and delay in a pushed item, each after a comma. */
  byte[] optionalFields() {
    var json = new JsonBytes(0);
    if (!headers.isEmpty()) {
      json.raw(HEADERS).raw(Json.bytes(headers));
    }
    if (delaySeconds > 0) {
      json.raw(DELAY).asciiText(Long.toString(delaySeconds));
    }
    return json.toArray();
  }
}
