package dev.queencell.api.route;

import java.util.Locale;

/** The optional features that a plan can include, each of which enables a group of routes. */
public enum Feature {
  STREAMS,
  TRACES,
  KV,
  TIMERS,
  EPHEMERAL,
  SQS,
  TARGETS;

  /** The name in a plan's features. */
  public String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
