package dev.queencell.broker.groups;

import dev.queencell.broker.writer.Group;
import dev.queencell.broker.writer.Writer;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The signs of life of a group's consumers in this term.
 *
 * @param waiting pops that wait now
 * @param lastPopAt null for none; so is lastAckAt
 * @param now the writer's time
 */
public record Consumers(int waiting, Instant lastPopAt, Instant lastAckAt, Instant now) {
  /** On the writer's thread. */
  static Consumers of(Writer writer, Group group) {
    return new Consumers(
        group.waiting().size() + writer.delivery.discovery.waitingFor(group),
        instant(group.lastPopMicros),
        instant(group.lastAckMicros),
        instant(writer.commit.createdAtMicros()));
  }

  /**
   * How long no consumer has waited, popped or acknowledged; counted from an instant at the
   * earliest.
   */
  long idleSeconds(Instant earliest) {
    var last =
        Stream.of(earliest, lastPopAt, lastAckAt)
            .filter(Objects::nonNull)
            .max(Comparator.naturalOrder())
            .orElseThrow();
    return waiting > 0 ? 0 : Math.max(0, Duration.between(last, now).toSeconds());
  }

  private static Instant instant(long micros) {
    return micros == 0 ? null : Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }
}
