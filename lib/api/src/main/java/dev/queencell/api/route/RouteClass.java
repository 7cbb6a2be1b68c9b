package dev.queencell.api.route;

import java.util.Locale;

/**
 * The authorisation class of a route, which decides which API keys and sessions may call it at the
 * proxy.
 */
public enum RouteClass {
  PRODUCE,
  CONSUME,
  QUEUE_ADMIN,
  READ,
  GATED_WRITE,
  GATED_READ,
  /** Concerns the whole cell, so no key may call it. */
  OPERATOR,
  /** No caller may call it through the proxy. */
  BLOCKED;

  private final String label = name().toLowerCase(Locale.ROOT);

  /** The name in metrics. */
  public String label() {
    return label;
  }
}
