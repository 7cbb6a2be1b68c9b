package dev.queencell.client;

import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.client.internal.json.JsonText;
import dev.queencell.client.internal.json.PushBody;
import dev.queencell.client.internal.send.MessageLimits;
import dev.queencell.client.internal.send.PendingMessage;
import dev.queencell.client.internal.send.TransactionIds;
import java.io.IOException;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A message to send. Immutable: each method returns a changed copy. */
public final class NewMessage {
  private static final byte[] HEADERS = JsonBytes.ascii(",\"headers\":");
  private static final byte[] DELAY = JsonBytes.ascii(",\"delaySeconds\":");
  private static final Duration DELAY_MAX = Duration.ofDays(365);

  final String queue;
  final String partition;
  final String transactionId;

  /** The JSON as a {@code byte[]}, or any other value until it is {@linkplain #encoded encoded}. */
  private final Object content;

  private final long delaySeconds;
  private final Map<String, String> headers;

  private NewMessage(
      String queue,
      Object content,
      String partition,
      String transactionId,
      long delaySeconds,
      Map<String, String> headers) {
    this.queue = Objects.requireNonNull(queue, "queue");
    this.content = content;
    this.partition = partition;
    this.transactionId = transactionId;
    this.delaySeconds = delaySeconds;
    this.headers = headers;
  }

  /** A message whose payload is a text, as {@link Codec#TEXT} writes it. */
  public static NewMessage of(String queue, String text) {
    return of(queue, Codec.TEXT, text);
  }

  /**
   * A message whose payload is a value. It is encoded when it is sent, by its sender's {@linkplain
   * QueenClient#withCodecs codecs}, so don't change the value until then.
   */
  public static NewMessage of(String queue, @Nullable Object value) {
    return value == null || value instanceof String || value instanceof byte[]
        ? of(queue, Codec.json(Object.class), value)
        : new NewMessage(queue, value, null, null, 0, Map.of());
  }

  /**
   * A message whose payload is a value.
   *
   * @throws IllegalArgumentException when the codec fails, or does not return one JSON value
   */
  public static <T extends @Nullable Object> NewMessage of(String queue, Codec<T> codec, T value) {
    return new NewMessage(queue, encode(codec, value), null, null, 0, Map.of());
  }

  /**
   * The message with its value encoded by the codec of the value's class. A message that has its
   * JSON already stays as it is.
   *
   * @throws IllegalArgumentException when the codec fails, or does not return one JSON value
   */
  public NewMessage encoded(Function<Type, Codec<Object>> codecs) {
    if (isEncoded()) {
      return this;
    }
    var json = encode(codecs.apply(content.getClass()), content);
    return new NewMessage(queue, json, partition, transactionId, delaySeconds, headers);
  }

  boolean isEncoded() {
    return content instanceof byte[];
  }

  /** The JSON; if no sender has encoded the value, as {@link Codec#json(Class)} writes it. */
  byte[] payload() {
    return (byte[]) encoded(Codec::json).content;
  }

  private static <T extends @Nullable Object> byte[] encode(Codec<T> codec, T value) {
    try {
      return JsonText.requireOneValue(codec.encode(value));
    } catch (IOException e) {
      throw new IllegalArgumentException("the payload can't be encoded: " + e.getMessage(), e);
    }
  }

  public @Nullable String partition() {
    return partition;
  }

  /** Messages of one partition keep their order; without one it is {@code Default}. */
  public NewMessage partition(@Nullable String name) {
    return new NewMessage(queue, content, name, transactionId, delaySeconds, headers);
  }

  public @Nullable String transactionId() {
    return transactionId;
  }

  /** The key by which the partition stores a repeated message once. */
  public NewMessage transactionId(@Nullable String id) {
    return new NewMessage(queue, content, partition, id, delaySeconds, headers);
  }

  public Duration delay() {
    return Duration.ofSeconds(delaySeconds);
  }

  /**
   * Holds the message back, and where its partition keeps order, the later messages too. A {@code
   * span} queue refuses a delayed message without a partition.
   *
   * @param delay up to 365 days; rounded up to whole seconds
   */
  public NewMessage delay(Duration delay) {
    if (delay.isNegative() || delay.compareTo(DELAY_MAX) > 0) {
      throw new IllegalArgumentException("the delay is " + delay + "; it takes 0 to 365 days");
    }
    long seconds = delay.plusSeconds(1).minusNanos(1).toSeconds();
    return new NewMessage(queue, content, partition, transactionId, seconds, headers);
  }

  public NewMessage header(String name, String value) {
    return headers(Map.of(name, value));
  }

  public Map<String, String> headers() {
    return Collections.unmodifiableMap(headers);
  }

  /** Adds headers. The cell refuses a message with more than 32, or 4,096 bytes of them. */
  public NewMessage headers(Map<String, String> more) {
    if (more.isEmpty()) {
      return this;
    }
    var all = new LinkedHashMap<>(headers);
    all.putAll(more);
    return new NewMessage(queue, content, partition, transactionId, delaySeconds, all);
  }

  /** The message with a generated transaction id, unless it has one. */
  public NewMessage identified() {
    return hasId() ? this : transactionId(new TransactionIds().next());
  }

  /**
   * Checks what every cell would refuse, whatever its plan and the queue's options.
   *
   * @throws IllegalArgumentException which names the field at fault
   */
  public NewMessage checked() {
    MessageLimits.check(
        queue, partitionOrDefault(), hasId() ? transactionId : "", headers, payload());
    return this;
  }

  public String queue() {
    return queue;
  }

  /** The payload's JSON. */
  public byte[] json() {
    return payload().clone();
  }

  PendingMessage pending(long timeoutMs) {
    return new PendingMessage(
        queue,
        partition,
        transactionId,
        payload(),
        optionalFields(),
        timeoutMs,
        SendException::new);
  }

  String partitionOrDefault() {
    return PushBody.partitionOrDefault(partition);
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
