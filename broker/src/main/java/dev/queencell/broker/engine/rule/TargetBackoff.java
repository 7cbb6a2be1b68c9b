package dev.queencell.broker.engine.rule;

/**
 * How a cell treats a target that has been unreachable for long; {@link TargetRules} applies it.
 */
public enum TargetBackoff {
  /** The backoff grows with the outage, and in the end the target is stopped. */
  PRODUCTION,

  /**
   * A developer's application is off for nights and weekends, and wants its jobs as soon as it is
   * back. So the backoff stays short, and no outage stops the target.
   */
  DEVELOPMENT
}
