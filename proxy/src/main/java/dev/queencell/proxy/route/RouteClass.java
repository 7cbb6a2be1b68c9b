package dev.queencell.proxy.route;

import java.util.Locale;
import java.util.Set;

/** The classes of the authorization matrix. */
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

  /** True when a key or a session with these scopes may call the routes of this class. */
  public boolean allows(Set<Scope> held) {
    return switch (this) {
      case PRODUCE -> held.contains(Scope.PRODUCE);
      case CONSUME -> held.contains(Scope.CONSUME);
      case QUEUE_ADMIN -> held.contains(Scope.ADMIN);
      case READ -> held.contains(Scope.READ) || held.contains(Scope.ADMIN);
      case GATED_WRITE -> held.contains(Scope.PRODUCE) || held.contains(Scope.CONSUME);
      case GATED_READ -> !held.isEmpty();
      case OPERATOR, BLOCKED -> false;
    };
  }

  /** The name in metrics. */
  public String label() {
    return label;
  }
}
