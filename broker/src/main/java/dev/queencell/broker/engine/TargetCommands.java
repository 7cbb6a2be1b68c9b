package dev.queencell.broker.engine;

import dev.queencell.broker.storage.Target;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.UUID;

/** The requests and results of the writer's calls for targets, the endpoints of queues. */
public final class TargetCommands {
  public static final int TIMEOUT_SECONDS_DEFAULT = 120;
  public static final int CONCURRENCY_DEFAULT = 10;

  private TargetCommands() {}

  /** Where a target begins on a queue that only named consumer groups have read. */
  public enum From {
    ALL,
    NEW
  }

  /**
   * What a request sets of a target. A value that is null or empty was not sent, and is kept.
   *
   * @param url with its query
   * @param resumes ends the rest of a failing target
   */
  public record Change(
      String queue,
      String url,
      List<String> secrets,
      Map<String, String> headers,
      OptionalInt timeoutSeconds,
      OptionalInt concurrency,
      From from,
      boolean resumes) {
    @Override
    public String toString() {
      return "a change of the target of queue " + queue;
    }
  }

  /**
   * A snapshot of a queue's target, with its times by the wall clock.
   *
   * @param lastErrorAt null without an error
   * @param nextAttemptAt null unless the target rests
   */
  public record View(
      String queue, Target target, Instant since, Instant lastErrorAt, Instant nextAttemptAt) {}

  /** The result of a {@link Change}. */
  public record Changed(View view, boolean changed) {}

  /** A target that has a message to get, and may get {@code slots} more calls. */
  public record Due(UUID tenant, String queue, Target target, int slots) {}
}
