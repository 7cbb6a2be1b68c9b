package dev.queencell.client;

import dev.queencell.client.internal.json.Json;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One operation on key-value state. A value holds one JSON value, taken as it is. Every put and
 * increment needs {@link #ttlSeconds} or {@link #forever}. Immutable.
 */
public final class KvOperation {
  final Map<String, Object> fields;

  private KvOperation(Map<String, Object> fields) {
    this.fields = fields;
  }

  private static KvOperation of(String op, String namespace, String key) {
    return new KvOperation(Map.of("op", op, "ns", namespace)).with("key", key);
  }

  public static KvOperation get(String namespace, String key) {
    return of("get", namespace, key);
  }

  public static KvOperation getMany(String namespace, List<String> keys) {
    return of("getMany", namespace, null).with("keys", List.copyOf(keys));
  }

  /**
   * A page of the keys with a prefix; not allowed in a transaction.
   *
   * @param after {@code nextAfter} of the page before; null for the first page
   */
  public static KvOperation getPrefix(
      String namespace, String prefix, @Nullable String after, int limit) {
    return of("getPrefix", namespace, null)
        .with("prefix", prefix)
        .with("after", after)
        .with("limit", limit);
  }

  public static KvOperation put(String namespace, String key, byte[] value) {
    return of("put", namespace, key).with("value", value);
  }

  public static KvOperation putIfAbsent(String namespace, String key, byte[] value) {
    return put(namespace, key, value).expect(0);
  }

  public static KvOperation delete(String namespace, String key) {
    return of("delete", namespace, key);
  }

  /** Adds to a counter; a missing one counts as 0. The expiry applies when the counter is made. */
  public static KvOperation increment(String namespace, String key, long delta) {
    return of("incr", namespace, key).with("delta", delta);
  }

  /** Writes nothing; applies when the key has this version, or with 0 when there is no such key. */
  public static KvOperation check(String namespace, String key, long version) {
    return of("check", namespace, key).expect(version);
  }

  public KvOperation ttlSeconds(long seconds) {
    return with("ttlSeconds", seconds);
  }

  public KvOperation forever() {
    return with("forever", true);
  }

  /** Applies only when the key has this version; 0: when there is no such key. */
  public KvOperation expect(long version) {
    return with("expect", version);
  }

  /** An increment that would end below this number does not apply. */
  public KvOperation min(long number) {
    return with("min", number);
  }

  /** An increment that would end above this number does not apply. */
  public KvOperation max(long number) {
    return with("max", number);
  }

  /** When this operation does not apply, nothing of its batch or transaction does. */
  public KvOperation required() {
    return with("required", true);
  }

  /** A page without values. */
  public KvOperation keysOnly() {
    return with("keysOnly", true);
  }

  private KvOperation with(String name, Object value) {
    return new KvOperation(Json.with(fields, name, value));
  }
}
