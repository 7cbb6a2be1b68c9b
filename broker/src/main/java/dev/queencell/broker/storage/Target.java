package dev.queencell.broker.storage;

import java.util.List;

/**
 * The HTTP endpoint to which a queue's messages are delivered, as the queue's row stores it. Its
 * times are {@linkplain QueueOptions#unshiftedMicros unshifted}, so a move copies them as they are.
 *
 * @param revision changes with the settings, also when the target is removed and set again
 * @param consented the URL has answered a challenge
 */
public record Target(Settings settings, long revision, boolean consented, Health health) {
  /** The most characters of a {@link LastError}'s message. */
  public static final int ERROR_CHARS_MAX = 500;

  /**
   * What the tenant has set.
   *
   * @param url without its query
   * @param sealed the encrypted {@code TargetSecrets}
   */
  public record Settings(
      String url,
      boolean hasQuery,
      int secretCount,
      List<String> headerNames,
      String sealed,
      int timeoutSeconds,
      int concurrency) {}

  /**
   * What the calls have shown of a target; {@code TargetRules} changes it.
   *
   * @param sinceMicros when the target became healthy, failing or stopped
   * @param stoppedBecause null unless the target is stopped
   * @param outage null while the last call has reached the target
   * @param restUntilMicros no call is made before this time; 0 if it has never rested
   * @param window the most calls at a time while the target fails, is busy or recovers; else 0
   * @param lastError null if every call has succeeded
   */
  public record Health(
      long sinceMicros,
      String stoppedBecause,
      Outage outage,
      long restUntilMicros,
      int window,
      LastError lastError) {}

  /**
   * The calls in a row that have found a target unreachable.
   *
   * @param refusals those of them that no message can have caused, since the endpoint last took a
   *     call
   * @param messages those that were a message's first attempt, and ended at a gateway
   */
  public record Outage(long sinceMicros, int calls, int refusals, int messages) {}

  /**
   * The last call that has not succeeded.
   *
   * @param kind the word of its outcome
   */
  public record LastError(long atMicros, String kind, String message) {}
}
