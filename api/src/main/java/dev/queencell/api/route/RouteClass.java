package dev.queencell.api.route;

import java.util.Locale;

/**
 * Which keys and sessions may call a route at the proxy: the classes of its authorization matrix.
 */
public enum RouteClass {
  PRODUCE,
  CONSUME,
  QUEUE_ADMIN,
  READ,
  GATED_WRITE,
  GATED_READ,
  /** The whole cell's business: for nobody who comes with a key. */
  OPERATOR,
  /** For nobody. */
  BLOCKED;

  private final String label = name().toLowerCase(Locale.ROOT);

  /** The name in metrics. */
  public String label() {
    return label;
  }
}
