package dev.queencell.broker.api.groups;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.api.groups.CursorView.Alarm;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;

/**
 * Reports that a consumer group has left a due message waiting for longer than a threshold, and
 * why. A pause between two polls, a long job, or the queue's rate or concurrency limit does not
 * count as a stall.
 *
 * @param since when the waiting message became due
 */
public record Stall(Alarm cause, Instant since) {
  /** The most urgent stall among a group's messages that have been due for the threshold. */
  public static Optional<Stall> of(GroupView group, Duration threshold) {
    long seconds = threshold.toSeconds();
    if (group.targetTrouble().isPresent() && !group.options.paused().pops()) {
      // The messages that wait for a retry count too, since the target has failed them.
      return group
          .lagging()
          .filter(cursor -> cursor.alarm() != null)
          .map(CursorView::oldestDueAt)
          .filter(dueAt ->
              dueAt != null && group.secondsSince(dueAt) >= seconds && !dueAt.isAfter(group.now))
          .min(Comparator.naturalOrder())
          .map(since -> new Stall(Alarm.FAILING, since));
    }
    boolean isSilent = !group.hasConsumer() && group.idleSeconds(Instant.EPOCH) >= seconds;
    boolean isGone = isSilent && group.lagging().noneMatch(one -> one.state.open().leased() > 0);
    return group
        .lagging()
        .filter(one -> one.alarm() != null && one.hasWaited(seconds))
        .flatMap(one ->
            causeAt(one, isSilent, isGone)
                .map(cause -> new Stall(cause, one.alarmDueAt()))
                .stream())
        .min(Comparator.comparing(Stall::cause).thenComparing(Stall::since));
  }

  private static Optional<Alarm> causeAt(CursorView cursor, boolean isSilent, boolean isGone) {
    if (cursor.alarm() == Alarm.PAUSED) {
      return Optional.of(Alarm.PAUSED);
    }
    if (isGone) {
      return Optional.of(Alarm.NO_CONSUMER);
    }
    if (cursor.isFailing()) {
      return Optional.of(Alarm.FAILING);
    }
    var state = cursor.state;
    var options = cursor.group.options;
    // A rate also holds back a partition that has a permit at this instant.
    boolean isThrottled =
        state.delivery().limited() || (options.partitionRate() > 0 && options.delivery() != SPAN);
    boolean waits = state.lag() > state.open().leased() && (isSilent || !isThrottled);
    return waits ? Optional.of(Alarm.BEHIND) : Optional.empty();
  }

  /** Whether the stall can end only through an intervention. */
  public boolean isSettled() {
    return cause == Alarm.NO_CONSUMER || cause == Alarm.PAUSED;
  }
}
