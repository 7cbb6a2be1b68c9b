package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.json.Json;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The client for the broker's key-value store. A failed condition and a missing key are results,
 * not exceptions. Thread-safe.
 */
public final class KeyValues {
  private static final String PATH = "/api/v1/kv";

  /**
   * The result of a key-value operation. A component that its operation does not have is null, 0 or
   * false.
   *
   * @param found whether a get found the key
   * @param applied whether a write or a check was applied
   * @param reason why it was not: {@code exists}, {@code absent}, {@code version}, {@code limit} or
   *     {@code type}
   * @param value JSON text; after a write that was not applied, the current value
   * @param rows the entries that getMany and getPrefix return
   */
  public record Result(
      boolean found,
      boolean applied,
      @Nullable String reason,
      byte @Nullable [] value,
      long version,
      @Nullable String expiresAt,
      @Nullable List<Row> rows,
      @Nullable List<String> missing,
      boolean truncated,
      @Nullable String nextAfter) {}

  /**
   * An entry of the key-value store: a key with its value as JSON text, its version and its times.
   */
  public record Row(
      String key,
      byte @Nullable [] value,
      long version,
      @Nullable String expiresAt,
      String updatedAt) {}

  /**
   * The result of a batch of key-value operations.
   *
   * @param results one for each operation; empty when a required one was not applied
   */
  public record Outcome(List<Result> results, Optional<Lost> lost) {}

  /**
   * The required operation whose failed condition rolled everything back, with its index among the
   * key-value operations.
   */
  public record Lost(int index, Result result) {}

  record Response(
      List<Result> results, int failedIndex, String kvReason, byte[] value, long version) {
    /** For a response in which the results of other operations come first. */
    Outcome outcome(int first, int count) {
      if (kvReason != null) {
        var result =
            new Result(false, false, kvReason, value, version, null, null, null, false, null);
        return new Outcome(List.of(), Optional.of(new Lost(failedIndex - first, result)));
      }
      if (results == null || results.size() < first + count) {
        throw Json.malformed("expected a result for each operation");
      }
      return new Outcome(results.subList(first, first + count), Optional.empty());
    }
  }

  private final Requests requests;

  KeyValues(Requests requests) {
    this.requests = requests;
  }

  public Result apply(KvOperation operation) {
    var outcome = apply(List.of(operation));
    return outcome.lost().map(Lost::result).orElseGet(() -> outcome.results().getFirst());
  }

  /** Applies up to 256 operations in one commit; each names another key. */
  public Outcome apply(List<KvOperation> operations) {
    var request = Map.of("operations", operations.stream().map(each -> each.fields).toList());
    return requests.post(
        PATH, request, body -> Json.read(body, Response.class).outcome(0, operations.size()));
  }
}
