package dev.queencell.proxy.route;

import java.util.Locale;
import java.util.Set;

/** What an API key or a session may be good for. */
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

  /** The name in a key's row. */
  public String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
