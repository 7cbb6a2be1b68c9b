package dev.queencell.client.spring;

import dev.queencell.client.QueenClient;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueenStatusException;
import java.util.Map;

/**
 * The health check for Spring Boot Actuator: whether the server is healthy and the {@link
 * QueenListener} methods can receive messages. Independent of the Boot version, since Boot 3 and
 * Boot 4 have different health types.
 */
record HealthCheck(QueenClient client, QueenListeners listeners) {
  record Result(boolean up, Map<String, Object> details) {}

  Result run() {
    var loops = listeners.loops();
    var problem =
        listeners.failures().filter(HealthCheck::isFault).findFirst().orElseGet(this::checkServer);
    return problem == null
        ? new Result(true, Map.of("listeners", loops.size()))
        : new Result(
            false,
            Map.of("listeners", loops.size(), "error", String.valueOf(problem.getMessage())));
  }

  private RuntimeException checkServer() {
    try {
      client.get("/health");
      return null;
    } catch (QueenException e) {
      // Some servers show their health only to a key with the scope read.
      boolean lacksScope =
          e instanceof QueenStatusException refusal
              && refusal.reason().equals(QueenStatusException.MISSING_SCOPE);
      return isFault(e) && !lacksScope ? e : null;
    }
  }

  /** A throttled application is not a broken one. */
  private static boolean isFault(RuntimeException e) {
    var failure = e.getCause() instanceof QueenStatusException cause ? cause : e;
    return !(failure instanceof QueenStatusException refusal && refusal.status() == 429);
  }
}
