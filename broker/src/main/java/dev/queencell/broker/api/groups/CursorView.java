package dev.queencell.broker.api.groups;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.rule.Visibility;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.SegmentReader.Place;
import dev.queencell.broker.storage.Timeline;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A consumer group's position in one partition, as the management API shows it: its lag, the
 * delivery state of its next message, and any alarm. {@link Groups} adds the message's due time
 * where that has to be read from the database.
 */
public final class CursorView {
  private static final double SECONDS_PER_HOUR = 3600.0;

  /** A due message that has waited this long raises an alarm. */
  private static final long BEHIND_SECONDS = 60;

  public final GroupView group;
  public final GroupState.Cursor state;

  /** When the next message was, or is, due; null when there is none. */
  public Instant dueAt;

  /** The due time of the first message that was never delivered; null while unknown. */
  private Instant undeliveredDueAt;

  /** Null when no error is known. */
  final GroupState.Failure failure;

  private final GroupState.Delivery delivery;

  /** Null when the next message is the oldest one. */
  private final GroupState.Oldest oldest;

  /** Why a consumer group has not yet completed its next message in a partition. */
  enum Reason {
    LEASED,
    RETRYING,
    DELAYED,
    LIMITED,
    NO_CONSUMER,
    CONSUMING;

    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * A problem with a consumer group's progress in a partition that needs attention; the most urgent
   * first.
   */
  public enum Alarm {
    NO_CONSUMER,
    FAILING,
    PAUSED,
    BEHIND;

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  CursorView(GroupView group, GroupState.Cursor cursor) {
    this.group = group;
    state = cursor;
    dueAt = cursor.dueAt();
    undeliveredDueAt = cursor.open().nextDueAt();
    delivery = cursor.delivery();
    oldest = cursor.oldest();
    failure =
        Stream.concat(
                Stream.of(delivery),
                Stream.of(oldest, cursor.mostDelivered())
                    .filter(Objects::nonNull)
                    .map(GroupState.Oldest::delivery))
            .map(GroupState.Delivery::failure)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null);
  }

  /** A copy that keeps the group's other cursors out of memory. */
  CursorView alone() {
    var copy = group.with(state).cursors.getFirst();
    copy.dueAt = dueAt;
    copy.undeliveredDueAt = undeliveredDueAt;
    return copy;
  }

  /**
   * The messages whose due times the lag or the alarm needs, and that the writer had not cached.
   */
  Stream<Place> unknownTimes() {
    long partition = state.partitionId().partition();
    var open = state.open();
    boolean lacksUndelivered =
        undeliveredDueAt == null && open.messages() > 0 && state.lag() > open.messages();
    return Stream.of(
            dueAt == null ? new Place(partition, state.nextOffset()) : null,
            lacksUndelivered ? new Place(partition, open.nextOffset()) : null)
        .filter(Objects::nonNull);
  }

  /** Sets a due time from when the message was written, and from its queue's delay. */
  void takeDueTime(long offset, long writtenMicros, Timeline timeline) {
    takeDueTime(offset, timeline.instant(writtenMicros + Visibility.delayMicros(group.options)));
  }

  /** Sets a due time from the message's segment, which has the message's own delay. */
  void takeDueTime(long offset, Segment segment, Timeline timeline) {
    takeDueTime(offset, timeline.instant(Visibility.dueMicros(segment, offset, group.options)));
  }

  private void takeDueTime(long offset, Instant due) {
    dueAt = offset == state.nextOffset() ? due : dueAt;
    undeliveredDueAt = offset == state.open().nextOffset() ? due : undeliveredDueAt;
  }

  /** How long the next message has been due; 0 when there is none. */
  long lagSeconds() {
    return dueAt == null ? 0 : group.secondsSince(dueAt);
  }

  /** Like {@link #dueAt}, but for alarms a postponed job is due when its wait ends. */
  Instant alarmDueAt() {
    return delivery.postponedUntil() == null ? dueAt : delivery.postponedUntil();
  }

  /** Whether the next message has been due for so long, by {@link #alarmDueAt}. */
  boolean hasWaited(long seconds) {
    return alarmDueAt() != null && group.secondsSince(alarmDueAt()) >= seconds;
  }

  /** When the oldest message that is not completed was, or is, first due. */
  Instant oldestDueAt() {
    return oldest == null ? dueAt : oldest.dueAt();
  }

  boolean isLeased() {
    return delivery.leaseId() != null;
  }

  private boolean isRepeated() {
    return delivery.failures() > 0
        || delivery.retryAt() != null
        || delivery.attempts() > (isLeased() ? 1 : 0);
  }

  /** Whether the next message has failed more often than is routine. */
  boolean isFailing() {
    return group.options.delivery() == SPAN ? isRepeated() : hasFailedTwice(delivery);
  }

  private static boolean hasFailedTwice(GroupState.Delivery job) {
    return job.attempts() > (job.leaseId() == null ? 1 : 2);
  }

  /** A job that fails more often than is routine, and than the oldest one. */
  Optional<GroupState.Oldest> failingJob() {
    return Optional.ofNullable(state.mostDelivered())
        .filter(job -> hasFailedTwice(job.delivery()) && job.offset() != head().offset());
  }

  Reason reason() {
    boolean repeated = isRepeated();
    if (delivery.limited() && !repeated && group.hasConsumer()) {
      return Reason.LIMITED;
    }
    if (isLeased() || delivery.retryAt() != null) {
      return repeated ? Reason.RETRYING : Reason.LEASED;
    }
    if (delivery.gathering() || (dueAt != null && dueAt.isAfter(group.now))) {
      return Reason.DELAYED;
    }
    if (!group.hasConsumer()) {
      return Reason.NO_CONSUMER;
    }
    return repeated ? Reason.RETRYING : Reason.CONSUMING;
  }

  /**
   * The one rule of alarms, for the console and the operator's list of tenants; null for no alarm.
   * A routine job raises none, however old it is, but the messages behind it can.
   */
  Alarm alarm() {
    if (group.options.paused().pops()) {
      return Alarm.PAUSED;
    }
    boolean oldestIsTried = oldest != null && !isPostponed(oldest.delivery());
    if (group.targetTrouble().isPresent() && (!isDelayed() || oldestIsTried)) {
      return Alarm.FAILING;
    }
    if (isPostponed(delivery) && group.options.delivery().keepsOrderIn(state.partition())) {
      // The messages behind it are meant to wait too.
      return null;
    }
    if (isRoutine()) {
      return isBehindOpenMessages() ? Alarm.BEHIND : null;
    }
    return switch (reason()) {
      case RETRYING -> Alarm.FAILING;
      case NO_CONSUMER -> dueAt == null && mayBeDelayed() ? null : Alarm.NO_CONSUMER;
      default -> hasWaited(BEHIND_SECONDS) ? Alarm.BEHIND : null;
    };
  }

  /**
   * Whether the next message is a job of a work queue that is not due yet, has failed at most once,
   * or is in flight for the first or second time.
   */
  private boolean isRoutine() {
    if (group.options.delivery() == SPAN) {
      return false;
    }
    return delivery.attempts() == 0 ? isDelayed() : reason() != Reason.NO_CONSUMER && !isFailing();
  }

  /** For alarms, a postponed message that has not failed counts as a delayed one. */
  private boolean isDelayed() {
    return reason() == Reason.DELAYED || isPostponed(delivery);
  }

  /** A postponement takes its attempt back, so the message waits without having had one. */
  private static boolean isPostponed(GroupState.Delivery waiting) {
    return waiting.retryAt() != null && waiting.attempts() == 0 && waiting.failures() == 0;
  }

  /** Whether the first message that was never delivered has waited long. */
  private boolean isBehindOpenMessages() {
    if (undeliveredDueAt != null) {
      return group.secondsSince(undeliveredDueAt) >= BEHIND_SECONDS;
    }
    // The message's time was not read, so the oldest message's age stands in for its own.
    return state.lag() > state.open().messages()
        && !mayBeDelayed()
        && lagSeconds() >= BEHIND_SECONDS;
  }

  private boolean mayBeDelayed() {
    return group.options.delaysMessages() || group.options.delayedProcessing() > 0;
  }

  /** The oldest message that is not completed, also while it waits. */
  private GroupState.Oldest head() {
    return oldest == null ? new GroupState.Oldest(state.nextOffset(), dueAt, delivery) : oldest;
  }

  Document delivery() {
    return delivery(head());
  }

  Document delivery(GroupState.Oldest head) {
    var held = head.delivery();
    return Document.of("partition", state.partition())
        .put("dueAt", head.dueAt())
        .put("leaseExpiresAt", held.leaseExpiresAt())
        .put("attempts", held.attempts())
        .put("failures", held.failures())
        .put("retryAt", held.retryAt())
        .put("offset", head.offset())
        .put("workerId", held.leaseId())
        .put("holder", held.holder() == null ? null : held.holder().shown())
        .put("lastError", error(held.failure() == null ? failure : held.failure()));
  }

  /** A work queue's message that a consumer has leased, and the seconds since its pop. */
  record RunningJob(String partition, long offset, long seconds, Caller holder) {
    Document document() {
      return Document.of("partition", partition)
          .put("offset", offset)
          .put("seconds", seconds)
          .put("holder", holder == null ? null : holder.shown());
    }
  }

  /** The next and the oldest message, if they are jobs in flight. */
  Stream<RunningJob> runningJobs() {
    return Stream.of(new GroupState.Oldest(state.nextOffset(), dueAt, delivery), oldest)
        .filter(job -> job != null && job.delivery().leasedAt() != null)
        .map(job ->
            new RunningJob(
                state.partition(),
                job.offset(),
                group.secondsSince(job.delivery().leasedAt()),
                job.delivery().holder()));
  }

  /** Null when no error is known. */
  Document lastError() {
    return error(failure);
  }

  private Document error(GroupState.Failure reported) {
    return reported == null
        ? null
        : Document.of("message", reported.text())
            .put("partition", state.partition())
            .put("offset", reported.offset())
            .put("at", Times.instant(reported.atMicros()));
  }

  Document detail() {
    return delivery()
        .putUnlessNull("failingJob", failingJob().map(this::delivery).orElse(null))
        .put("lastConsumedAt", null)
        .put("totalConsumed", state.completed())
        .put("offsetLag", state.lag())
        .put("timeLagSeconds", lagSeconds())
        .put("leaseActive", state.open().leased() > 0 || isLeased())
        .putAll(group.openCounts(List.of(this), GroupState.PagedCursors.NONE));
  }

  Document laggingRow() {
    return Document.of("consumer_group", group.name)
        .put("queue_name", group.queue)
        .put("partition_name", state.partition())
        .put("partition_id", state.partitionId().toUuid())
        .put("worker_id", delivery.leaseId())
        .put("offset_lag", state.lag())
        .put("time_lag_seconds", lagSeconds())
        .put("lag_hours", lagSeconds() / SECONDS_PER_HOUR)
        .put("oldest_unconsumed_at", dueAt)
        .put("last_consumed_at", null);
  }
}
