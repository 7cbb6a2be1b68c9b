package dev.queencell.client;

import com.fasterxml.jackson.annotation.JsonCreator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Messages that the broker pushes later. Thread-safe. */
public final class Timers {
  private static final String PATH = "/api/v1/timers";

  /**
   * The result of an operation.
   *
   * @param status {@code scheduled}, {@code rescheduled} or {@code cancelled}; without {@code ok},
   *     {@code absent} (the timer may have fired) or {@code too_late}
   * @param txn the transaction id of the message
   */
  public record Result(boolean ok, String status, String txn, String messageId, String deliverAt) {}

  /**
   * A pending timer.
   *
   * @param payload base64 of the payload as it is stored; null in a page
   * @param headers as they are stored, which is encrypted if the broker has encrypted the payload
   */
  public record Pending(
      String timerKey,
      String partition,
      String deliverAt,
      String txn,
      String messageId,
      String payload,
      boolean encrypted,
      int attempts,
      Map<String, String> headers) {
    @JsonCreator
    public Pending {
      headers = headers == null ? Map.of() : headers;
    }

    public Pending(
        String timerKey,
        String partition,
        String deliverAt,
        String txn,
        String messageId,
        String payload,
        boolean encrypted,
        int attempts) {
      this(timerKey, partition, deliverAt, txn, messageId, payload, encrypted, attempts, Map.of());
    }
  }

  /** Pending timers by key. */
  public record Page(List<Pending> rows, boolean truncated, String nextAfter) {}

  record Answer(List<Result> results) {}

  private record Count(long count) {}

  private final Documents documents;

  Timers(Documents documents) {
    this.documents = documents;
  }

  public Result apply(TimerOperation operation) {
    return apply(List.of(operation)).getFirst();
  }

  /** Applies up to 256 operations in one commit. */
  public List<Result> apply(List<TimerOperation> operations) {
    var request = Map.of("operations", operations.stream().map(TimerOperation::fields).toList());
    return documents.post(PATH, request, Answer.class).results();
  }

  /** Cancels by the route that no plan, storage quota or pause closes. */
  public Result cancel(String queue, String key) {
    return documents.delete(path(queue) + "/" + PopRequest.encode(key), Result.class);
  }

  public Optional<Pending> get(String queue, String key) {
    return Optional.of(documents.get(path(queue) + "/" + PopRequest.encode(key), Pending.class))
        .filter(timer -> timer.deliverAt() != null);
  }

  /**
   * A page of a queue's timers.
   *
   * @param after {@code nextAfter} of the page before; null for the first page
   */
  public Page list(String queue, String after, int limit) {
    var query = "?limit=" + limit + (after == null ? "" : "&after=" + PopRequest.encode(after));
    return documents.get(path(queue) + query, Page.class);
  }

  /** Counts the pending timers whose keys have a prefix. */
  public long count(String queue, String prefix) {
    return documents
        .get(path(queue) + "?mode=count&prefix=" + PopRequest.encode(prefix), Count.class)
        .count();
  }

  private static String path(String queue) {
    return PATH + "/" + PopRequest.encode(queue);
  }
}
