package dev.queencell.client.spring;

import dev.queencell.client.QueenClient;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueenStatusException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * The health check for Spring Boot Actuator: whether the server is healthy and the {@link
 * QueenListener} methods can receive messages.
 */
record HealthCheck(QueenClient client, QueenListeners listeners) implements HealthIndicator {
  /** Far below the client's own timeouts, since a platform's probe waits only for seconds. */
  private static final int RESPONSE_SECONDS_MAX = 3;

  @Override
  public Health health() {
    var problem =
        listeners.failures().filter(HealthCheck::isFault).findFirst().orElseGet(this::checkInTime);
    var health =
        problem == null
            ? Health.up()
            : Health.down().withDetail("error", String.valueOf(problem.getMessage()));
    return health.withDetail("listeners", listeners.loops().size()).build();
  }

  private RuntimeException checkInTime() {
    var check = new FutureTask<>(this::checkServer);
    Thread.ofVirtual().name("queen-health").start(check);
    try {
      return check.get(RESPONSE_SECONDS_MAX, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      return new IllegalStateException(
          "the cell has not responded within " + RESPONSE_SECONDS_MAX + " s");
    } catch (ExecutionException e) {
      return new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new IllegalStateException(e);
    } finally {
      check.cancel(true);
    }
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
