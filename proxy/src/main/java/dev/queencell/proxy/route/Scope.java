package dev.queencell.proxy.route;

import dev.queencell.api.route.RouteClass;
import java.util.Locale;
import java.util.Set;

/** The permissions that an API key or a user's session can have. */
public enum Scope {
  PRODUCE,
  CONSUME,
  ADMIN,
  READ;

  /** The scopes of a person's role on a cluster. An unknown role has none. */
  public static Set<Scope> ofRole(String role) {
    return switch (role) {
      case "admin" -> Set.of(values());
      case "producer" -> Set.of(PRODUCE, READ);
      case "consumer" -> Set.of(CONSUME, READ);
      case "viewer" -> Set.of(READ);
      default -> Set.of();
    };
  }

  /** True when a key or a session with these scopes may call the routes of a class. */
  public static boolean allow(Set<Scope> held, RouteClass routeClass) {
    return switch (routeClass) {
      case PRODUCE -> held.contains(PRODUCE);
      case CONSUME -> held.contains(CONSUME);
      case QUEUE_ADMIN -> held.contains(ADMIN);
      case READ -> held.contains(READ) || held.contains(ADMIN);
      case GATED_WRITE -> held.contains(PRODUCE) || held.contains(CONSUME);
      case GATED_READ -> !held.isEmpty();
      case OPERATOR, BLOCKED -> false;
    };
  }

  /** True when these scopes allow a configure call only to declare a queue. */
  public static boolean onlyDeclare(Set<Scope> held) {
    return held.contains(PRODUCE) && held.contains(CONSUME) && !held.contains(ADMIN);
  }

  /** The name in a key's row. */
  public String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
