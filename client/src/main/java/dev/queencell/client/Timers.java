package dev.queencell.client;

import com.fasterxml.jackson.annotation.JsonCreator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The client for timers: messages that the broker pushes later, once or on a {@link Schedule}. A
 * schedule is a recurring timer, so the calls for timers also list, count and cancel schedules.
 * Thread-safe.
 */
public final class Timers {
  private static final String PATH = "/api/v1/timers";

  /**
   * The result of setting or cancelling a timer.
   *
   * @param status {@code scheduled}, {@code rescheduled} or {@code cancelled}; without {@code ok},
   *     {@code absent} (the timer may have fired) or {@code too_late}
   * @param txn the transaction id of the message
   */
  public record Result(
      boolean ok,
      String status,
      @Nullable String txn,
      @Nullable String messageId,
      @Nullable String deliverAt) {}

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
      @Nullable String payload,
      boolean encrypted,
      int attempts,
      Map<String, String> headers) {
    @JsonCreator
    public Pending {
      headers = headers == null ? Map.of() : headers;
    }
  }

  /** A page of pending timers, ordered by key. */
  public record Page(List<Pending> rows, boolean truncated, @Nullable String nextAfter) {}

  record Response(List<Result> results) {}

  private record Schedules(List<Schedule> results) {}

  private record Warned(List<Warning> results) {}

  private record Warning(String warning) {}

  private record Count(long count) {}

  private record LastError(String lastError) {}

  /** Observes a request as a send, and gives it the trace context. */
  interface Watcher {
    byte[] watch(Function<Map<String, String>, byte[]> post);
  }

  private final Documents documents;
  private final Warnings warnings;
  private final Watcher watcher;

  Timers(Documents documents, Warnings warnings, Watcher watcher) {
    this.watcher = watcher;
    this.warnings = warnings;
    this.documents = documents;
  }

  public Result apply(TimerOperation operation) {
    return apply(List.of(operation)).getFirst();
  }

  /** Applies up to 256 operations in one commit. */
  public List<Result> apply(List<TimerOperation> operations) {
    return post(operations, Response.class).results();
  }

  /**
   * Applies an operation that has a {@link Cron}, and returns the schedule with its next runs.
   *
   * @throws IllegalArgumentException for any other operation
   */
  public Schedule setSchedule(TimerOperation operation) {
    if (!operation.hasCron()) {
      throw new IllegalArgumentException(
          "the operation has no Cron; use apply for operations without one");
    }
    return post(List.of(operation), Schedules.class).results().getFirst();
  }

  /** Cancels a timer, through a route that no plan, storage quota or pause blocks. */
  public Result cancel(String queue, String key) {
    return documents.delete(path(queue, key), Result.class);
  }

  public Optional<Pending> get(String queue, String key) {
    return Optional.of(documents.get(path(queue, key), Pending.class))
        .filter(timer -> timer.deliverAt() != null);
  }

  /** A schedule with its next runs and counts; empty also for a timer that fires once. */
  public Optional<Schedule> getSchedule(String queue, String key) {
    return Optional.of(documents.get(path(queue, key), Schedule.class))
        .filter(schedule -> schedule.cron() != null);
  }

  /**
   * Why a schedule skipped its latest run, or why a timer failed to fire. Empty if neither
   * happened, and for an unknown key.
   */
  public Optional<String> lastError(String queue, String key) {
    return Optional.ofNullable(documents.get(path(queue, key), LastError.class).lastError());
  }

  /**
   * A page of a queue's timers.
   *
   * @param after {@code nextAfter} of the page before; null for the first page
   */
  public Page list(String queue, @Nullable String after, int limit) {
    return documents.get(pagePath(queue, after, limit), Page.class);
  }

  /** The schedules among the timers that {@link #list} returns for the same arguments. */
  public Schedule.Page listSchedules(String queue, @Nullable String after, int limit) {
    var page = documents.get(pagePath(queue, after, limit), Schedule.Page.class);
    var schedules = page.rows().stream().filter(row -> row.cron() != null).toList();
    return new Schedule.Page(schedules, page.truncated(), page.nextAfter());
  }

  /** Counts the pending timers whose keys have a prefix. */
  public long count(String queue, String prefix) {
    return documents
        .get(path(queue) + "?mode=count&prefix=" + PopRequest.encode(prefix), Count.class)
        .count();
  }

  private <T> T post(List<TimerOperation> operations, Class<T> type) {
    Function<Map<String, String>, byte[]> post =
        context -> {
          var fields = operations.stream().map(each -> each.traced(context).fields()).toList();
          return documents.post(PATH, Map.of("operations", fields), byte[].class);
        };
    boolean sends = operations.stream().anyMatch(TimerOperation::isOneOff);
    var body = sends ? watcher.watch(post) : post.apply(Map.of());
    if (operations.stream().anyMatch(TimerOperation::hasCron)) {
      Documents.read(PATH, body, Warned.class).results().stream()
          .map(Warning::warning)
          .filter(Objects::nonNull)
          .forEach(warnings::once);
    }
    return Documents.read(PATH, body, type);
  }

  private static String pagePath(String queue, String after, int limit) {
    var from = after == null ? "" : "&after=" + PopRequest.encode(after);
    return path(queue) + "?limit=" + limit + from;
  }

  private static String path(String queue, String key) {
    return path(queue) + "/" + PopRequest.encode(key);
  }

  private static String path(String queue) {
    return PATH + "/" + PopRequest.encode(queue);
  }
}
