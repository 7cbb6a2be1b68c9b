package dev.queencell.api.targets;

import dev.queencell.platform.HttpProblem;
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
   * Guards an internal port.
   *
   * @param attempt a request's header {@link #ATTEMPT}; null for none
   * @throws HttpProblem 403 for the call of a target
   */
  public static void refuseCall(String attempt) {
    if (attempt != null) {
      throw new HttpProblem(403, "a service of the cell can't be a target", "forbidden");
    }
  }

  /**
   * Whether a header describes the message, the body or the connection, so no tenant may set it.
   */
  public static boolean isReserved(String name) {
    var lower = name.toLowerCase(Locale.ROOT);
    return NAMES.contains(lower) || PREFIXES.stream().anyMatch(lower::startsWith);
  }
}
