package dev.queencell.client.spring;

import dev.queencell.client.QueenClient;
import dev.queencell.client.QueenException;
import dev.queencell.client.RetryOn429;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;

/** Sets the schedules that the application declares as beans. */
final class ScheduleDeclarations {
  /** The instances of a deployment start together, and share their plan's rate. */
  private static final RetryOn429 WAIT_AT_RATE_LIMIT = new RetryOn429(10);

  private ScheduleDeclarations() {}

  /**
   * @throws IllegalStateException with the name of a schedule that was not set
   */
  static void apply(List<QueenSchedule> schedules, QueenClient client, PayloadCodecs codecs) {
    // Two beans of one key would replace each other, and move the next run, at every start.
    var names = new HashSet<List<String>>();
    for (var schedule : schedules) {
      if (!names.add(List.of(schedule.queue(), schedule.key()))) {
        throw new IllegalStateException(nameOf(schedule) + " is declared twice");
      }
    }
    for (var schedule : schedules) {
      try {
        client.retrying(WAIT_AT_RATE_LIMIT).timers().setSchedule(schedule.operation(codecs));
      } catch (IOException | QueenException e) {
        throw new IllegalStateException(nameOf(schedule) + " was not set: " + e.getMessage(), e);
      }
    }
  }

  private static String nameOf(QueenSchedule schedule) {
    return "the schedule '%s' of the queue '%s'".formatted(schedule.key(), schedule.queue());
  }
}
