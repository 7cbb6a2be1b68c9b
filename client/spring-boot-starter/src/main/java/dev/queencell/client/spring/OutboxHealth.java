package dev.queencell.client.spring;

import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * Reports an outbox whose rows are set aside, held back or late as {@code DEGRADED}. It is never
 * {@code DOWN} for those: all instances share the table, so one oversized order would take them all
 * out of their load balancer.
 */
record OutboxHealth(BacklogWatch watch) implements HealthIndicator {
  /** Covers rows without an error, such as those whose sender no instance has. */
  private static final long LATE_SECONDS = 60;

  @Override
  public Health health() {
    var backlog = watch.backlog();
    if (backlog == null) {
      var failure = watch.failure();
      return (failure == null ? Health.unknown() : Health.down(failure)).build();
    }
    boolean isWell = backlog.error() == null && backlog.ageSeconds() < LATE_SECONDS;
    var health = isWell ? Health.up() : Health.status("DEGRADED");
    if (backlog.error() != null) {
      health.withDetail("error", backlog.error());
    }
    return health
        .withDetail("waiting", backlog.waiting())
        .withDetail("ageSeconds", backlog.ageSeconds())
        .withDetail("setAside", backlog.setAside())
        .build();
  }
}
