package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.json.Codes;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The client for targets: HTTP endpoints to which the cell POSTs a queue's messages, so that no
 * worker has to run. A {@link TargetReceiver} serves those calls. Changes need a key with the scope
 * {@code admin}. Thread-safe.
 */
public final class Targets {
  /**
   * A queue's target as the cell reports it, without its secrets and header values.
   *
   * @param url without its query
   * @param state {@code healthy}, {@code failing} or {@code stopped}
   * @param since when that state began
   * @param stoppedBecause {@code gone}, {@code unreachable} or {@code restored}
   * @param lastError stays after a recovery
   * @param nextAttemptAt the end of a failing target's backoff
   */
  public record Status(
      String url,
      List<String> headerNames,
      int timeoutSeconds,
      int concurrency,
      String state,
      Instant since,
      @Nullable String stoppedBecause,
      @Nullable LastError lastError,
      @Nullable Instant nextAttemptAt) {}

  /** The last call of a target that did not succeed. */
  public record LastError(Instant at, String kind, @Nullable String message) {}

  private final Requests requests;

  Targets(Requests requests) {
    this.requests = requests;
  }

  /**
   * Sets a queue's target, and creates the queue if needed. Every deployment may call this: an
   * unchanged target stays as it is, except that a stopped one resumes.
   */
  public Status set(String queue, QueueTarget target) {
    return requests.call("PUT", path(queue), target.fields, 0, Status.class);
  }

  public Optional<Status> get(String queue) {
    try {
      return Optional.of(requests.get(path(queue), Status.class));
    } catch (QueenStatusException e) {
      if (e.code().equals(Codes.TARGET_NOT_FOUND)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Removes a queue's target, and leaves its messages; false when there was none. */
  public boolean remove(String queue) {
    return requests.delete(path(queue));
  }

  private static String path(String queue) {
    return "/api/v1/resources/queues/" + Requests.encode(queue) + "/target";
  }
}
