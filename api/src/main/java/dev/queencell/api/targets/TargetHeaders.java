package dev.queencell.api.targets;

import java.util.List;
import java.util.Locale;
import java.util.Set;

/** The names of HTTP headers that belong to the cell in a call of a target. */
public final class TargetHeaders {
  /**
   * Every call has this header. The cell's internal ports refuse it, so no target can point at one.
   */
  public static final String ATTEMPT = "queen-attempt";

  private static final List<String> PREFIXES =
      List.of("queen-", "x-queen-", "webhook-", "content-", "proxy-");

  private static final Set<String> NAMES =
      Set.of(
          "connection",
          "expect",
          "host",
          "keep-alive",
          "te",
          "trailer",
          "transfer-encoding",
          "upgrade",
          "user-agent");

  private TargetHeaders() {}

  /**
   * Whether a header describes the message, the body or the connection, so no tenant may set it.
   */
  public static boolean isReserved(String name) {
    var lower = name.toLowerCase(Locale.ROOT);
    return NAMES.contains(lower) || PREFIXES.stream().anyMatch(lower::startsWith);
  }
}
