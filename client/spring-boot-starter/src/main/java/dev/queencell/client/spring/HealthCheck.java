package dev.queencell.client.spring;

import dev.queencell.client.QueenClient;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueenStatusException;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * The health check for Spring Boot Actuator: whether the server is healthy and the {@link
 * QueenListener} methods can receive messages.
 */
record HealthCheck(QueenClient client, QueenListeners listeners) implements HealthIndicator {
  @Override
  public Health health() {
    var problem =
        listeners.failures().filter(HealthCheck::isFault).findFirst().orElseGet(this::checkServer);
    var health =
        problem == null
            ? Health.up()
            : Health.down().withDetail("error", String.valueOf(problem.getMessage()));
    return health.withDetail("listeners", listeners.loops().size()).build();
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
