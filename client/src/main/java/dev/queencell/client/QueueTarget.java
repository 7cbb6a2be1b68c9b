package dev.queencell.client;

import dev.queencell.client.internal.json.Json;
import java.util.List;
import java.util.Map;

/**
 * The endpoint to which the cell POSTs a queue's messages, for {@link Targets#set}. What is not set
 * keeps its value, or gets its default. Immutable.
 */
public final class QueueTarget {
  final Map<String, Object> fields;

  private QueueTarget(Map<String, Object> fields) {
    this.fields = fields;
  }

  /**
   * A target whose calls are signed.
   *
   * @param secrets {@code whsec_} and the Base64 of 24 to 64 random bytes; during a rotation two of
   *     them, with a comma between
   */
  public static QueueTarget of(String url, String secrets) {
    return new QueueTarget(Map.of("url", url, "secrets", secretsIn(secrets)));
  }

  static List<String> secretsIn(String text) {
    return List.of(text.strip().split("\\s*,\\s*", -1));
  }

  /** Up to 8 headers of every call, such as {@code Authorization}. */
  public QueueTarget headers(Map<String, String> headers) {
    return with("headers", Map.copyOf(headers));
  }

  /** How long a call may take; 120 by default, and at most 900. */
  public QueueTarget timeoutSeconds(int seconds) {
    return with("timeoutSeconds", seconds);
  }

  /** The most calls at once; 10 by default. The plan may allow fewer. */
  public QueueTarget concurrency(int calls) {
    return with("concurrency", calls);
  }

  /**
   * Where the target starts in a queue that only named groups have read: with {@code all} stored
   * messages, or with {@code new} ones.
   */
  public QueueTarget from(String start) {
    return with("from", start);
  }

  private QueueTarget with(String name, Object value) {
    return new QueueTarget(Json.with(fields, name, value));
  }
}
