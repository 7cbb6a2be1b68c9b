package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.json.Json;
import java.util.List;
import java.util.Map;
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
      Map<String, String> headers) {}

  /** A page of pending timers, ordered by key. */
  public record Page(List<Pending> rows, boolean truncated, @Nullable String nextAfter) {}

  record Response(List<Result> results) {}

  private record Schedules(List<Schedule> results) {}

  private record Count(long count) {}

  private record LastError(String lastError) {}

  private final Requests requests;
  private final ClientContext context;

  Timers(ClientContext context) {
    this.context = context;
    requests = context.requests();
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
    return requests.call("DELETE", path(queue, key), null, 0, Result.class);
  }

  public Optional<Pending> get(String queue, String key) {
    return Optional.of(requests.get(path(queue, key), Pending.class))
        .filter(timer -> timer.deliverAt() != null);
  }

  /** A schedule with its next runs and counts; empty also for a timer that fires once. */
  public Optional<Schedule> getSchedule(String queue, String key) {
    return Optional.of(requests.get(path(queue, key), Schedule.class))
        .filter(schedule -> schedule.cron() != null);
  }

  /**
   * Why a schedule skipped its latest run, or why a timer failed to fire. Empty if neither
   * happened, and for an unknown key.
   */
  public Optional<String> lastError(String queue, String key) {
    return Optional.ofNullable(requests.get(path(queue, key), LastError.class).lastError());
  }

  /**
   * A page of a queue's timers.
   *
   * @param after {@code nextAfter} of the page before; null for the first page
   */
  public Page list(String queue, @Nullable String after, int limit) {
    return requests.get(pagePath(queue, after, limit), Page.class);
  }

  /** The schedules among the timers that {@link #list} returns for the same arguments. */
  public Schedule.Page listSchedules(String queue, @Nullable String after, int limit) {
    var page = requests.get(pagePath(queue, after, limit), Schedule.Page.class);
    var schedules = page.rows().stream().filter(row -> row.cron() != null).toList();
    return new Schedule.Page(schedules, page.truncated(), page.nextAfter());
  }

  /** Counts the pending timers whose keys have a prefix. */
  public long count(String queue, String prefix) {
    var path = path(queue) + "?mode=count&prefix=" + Requests.encode(prefix);
    return requests.get(path, Count.class).count();
  }

  private <T> T post(List<TimerOperation> operations, Class<T> type) {
    Function<byte[], T> parse =
        body -> {
          if (operations.stream().anyMatch(TimerOperation::hasCron)) {
            for (var result : Json.tree(body).path("results")) {
              result.path("warning").stringValueOpt().ifPresent(requests.warnings()::once);
            }
          }
          return Json.read(body, type);
        };
    Function<Map<String, String>, T> post =
        trace -> {
          var fields = operations.stream().map(each -> each.traced(trace).fields).toList();
          return requests.post(PATH, Map.of("operations", fields), parse);
        };
    boolean sends = operations.stream().anyMatch(TimerOperation::isOneOff);
    return sends ? context.observed(ClientContext.ANY_QUEUES, post) : post.apply(Map.of());
  }

  private static String pagePath(String queue, String after, int limit) {
    var from = after == null ? "" : "&after=" + Requests.encode(after);
    return path(queue) + "?limit=" + limit + from;
  }

  private static String path(String queue, String key) {
    return path(queue) + "/" + Requests.encode(key);
  }

  private static String path(String queue) {
    return PATH + "/" + Requests.encode(queue);
  }
}
