package dev.queencell.broker.api.groups;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.rule.TargetRules;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Target;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A consumer group on one queue, as the management API shows it: its lag, and why it is not
 * advancing.
 */
public final class GroupView {
  /** A group that is further behind than this is said to lag. */
  private static final long LAGGING_SECONDS = 300;

  /** A group without consumer activity for this long counts as having no consumer. */
  private static final long NO_CONSUMER_SECONDS = 30;

  public final String name;
  public final String queue;
  public final boolean conflation;
  final QueueOptions options;
  final List<CursorView> cursors;

  /** The writer's time. */
  final Instant now;

  private final GroupState state;

  GroupView(GroupState state) {
    this.state = state;
    name = state.name();
    queue = state.queue();
    conflation = state.conflation();
    options = state.options();
    now = state.now();
    cursors = state.cursors().stream().map(cursor -> new CursorView(this, cursor)).toList();
  }

  /** The same group with one cursor. */
  GroupView with(GroupState.Cursor cursor) {
    return new GroupView(
        new GroupState(
            name,
            queue,
            conflation,
            options,
            now,
            state.subscription(),
            state.waiting(),
            state.lastPopAt(),
            state.lastAckAt(),
            GroupState.PagedCursors.NONE,
            List.of(cursor)));
  }

  GroupState.PagedCursors pagedOut() {
    return state.pagedOut();
  }

  /** The partitions that the group reads. */
  long cursorCount() {
    return cursors.size() + pagedOut().count();
  }

  public long lag() {
    return pagedOut().lag() + cursors.stream().mapToLong(cursor -> cursor.state.lag()).sum();
  }

  /** The cursors with something left to deliver or complete. */
  public Stream<CursorView> lagging() {
    return cursors.stream().filter(cursor -> cursor.state.lag() > 0);
  }

  public long lagSeconds() {
    return cursors.stream().mapToLong(CursorView::lagSeconds).max().orElse(0);
  }

  /**
   * How long no consumer has waited, popped or acknowledged; counted from an instant at the
   * earliest.
   */
  long idleSeconds(Instant earliest) {
    var signsOfLife =
        Stream.of(earliest, state.lastPopAt(), state.lastAckAt()).filter(Objects::nonNull).toList();
    return state.waiting() > 0 || target().isPresent()
        ? 0
        : secondsSince(Collections.max(signsOfLife));
  }

  /** The queue's target, if it reads as this group. It is a consumer that never has to poll. */
  private Optional<Target> target() {
    return Optional.ofNullable(options.target()).filter(_ -> name.equals(PopRequest.QUEUE_MODE));
  }

  /** The health of the group's target, if that fails or is stopped. */
  public Optional<Target.Health> targetTrouble() {
    return target()
        .map(Target::health)
        .filter(health -> TargetRules.state(health) != TargetRules.State.HEALTHY);
  }

  boolean hasConsumer() {
    return idleSeconds(Instant.EPOCH) < NO_CONSUMER_SECONDS;
  }

  long secondsSince(Instant then) {
    return Math.max(0, Duration.between(then, now).toSeconds());
  }

  public String state() {
    if (lagSeconds() > LAGGING_SECONDS) {
      return "Lagging";
    }
    return pagedOut().consumed() || cursors.stream().anyMatch(cursor -> cursor.state.consumed())
        ? "Stable"
        : "Dead";
  }

  /** The cursor with the oldest message among some. */
  private static Optional<CursorView> oldest(Stream<CursorView> cursors) {
    return cursors.min(
        Comparator.comparing(cursor -> cursor.dueAt == null ? Instant.MAX : cursor.dueAt));
  }

  private Optional<CursorView> alarming() {
    return oldest(lagging().filter(cursor -> cursor.alarm() != null));
  }

  /** The name of the {@link CursorView#alarm} of the oldest cursor that has one. */
  public Optional<String> alarm() {
    return alarming().map(cursor -> cursor.alarm().word());
  }

  /** When the next message was or is due. */
  public Optional<Instant> waitingSince() {
    return oldest(lagging()).map(cursor -> cursor.dueAt);
  }

  /** The fields of the group's row that describe one cursor. */
  private Document facts(CursorView cursor) {
    return Document.of("reason", cursor.reason().word())
        .put("lastError", failed(cursor).map(CursorView::lastError))
        .put("head", cursor.delivery());
  }

  /** The group's row in the list, with the reason why it is not advancing, and the details. */
  Document document(boolean cellPaused) {
    var due = oldest(lagging());
    var head =
        lagging()
            .min(
                Comparator.comparing(
                    CursorView::oldestDueAt, Comparator.nullsLast(Comparator.naturalOrder())));
    boolean paused = cellPaused || options.paused().pops();
    var subscription = Optional.ofNullable(state.subscription());
    var pausedBy = cellPaused ? "cell" : "queue";
    return Document.of("name", name)
        .put("topics", List.of(queue))
        .put("queueName", queue)
        .put("members", cursorCount())
        .put("partitionCursors", cursorCount())
        .put("partitionsWithLag", lagging().count() + pagedOut().lagging())
        .put("totalLag", lag())
        .put("maxTimeLag", lagSeconds())
        .put("state", state())
        .put("storage", "segments")
        .put("subscriptionMode", subscription.map(GroupState.Subscription::mode))
        .put("subscriptionTimestamp", subscription.map(GroupState.Subscription::from))
        .put("subscriptionCreatedAt", subscription.map(GroupState.Subscription::createdAt))
        .put("conflation", conflation)
        .put("retryLimit", options.retryLimit())
        .put("retryDelay", options.retryDelay())
        .put("retryDelayMax", options.retryDelayMax())
        .put(
            "reason",
            paused ? "paused" : due.map(cursor -> cursor.reason().word()).orElse("caught_up"))
        .put("alarm", paused ? head.map(_ -> CursorView.Alarm.PAUSED.word()) : alarm())
        .put("alarmAt", alarming().filter(one -> !paused && one != head.get()).map(this::facts))
        .put("pausedBy", paused ? pausedBy : null)
        .put("waitingConsumers", state.waiting())
        .put("lastPopAt", state.lastPopAt())
        .put("lastAckAt", state.lastAckAt())
        .put(
            "leasedPartitions",
            cursors.stream()
                .filter(cursor -> cursor.isLeased() || cursor.state.open().leased() > 0)
                .count())
        .putAll(openCounts(cursors, pagedOut()))
        .put("longestJob", longestJob())
        .putUnlessNull("failingJob", failingJob())
        .put("pauser", options.paused().pops() ? options.pauser() : null)
        .put("lastError", head.flatMap(this::failed).map(CursorView::lastError))
        .put("head", head.map(CursorView::delivery));
  }

  private Document failingJob() {
    return oldest(lagging().filter(cursor -> cursor.failingJob().isPresent()))
        .flatMap(cursor -> cursor.failingJob().map(cursor::delivery))
        .orElse(null);
  }

  private Optional<Document> longestJob() {
    return lagging()
        .filter(cursor -> cursor.state.open().leased() > 0)
        .flatMap(CursorView::runningJobs)
        .max(Comparator.comparingLong(CursorView.RunningJob::seconds))
        .map(CursorView.RunningJob::document);
  }

  /** The mode of delivery and the open messages of some cursors; nothing for spans. */
  Document openCounts(List<CursorView> some, GroupState.PagedCursors paged) {
    var counts = new Document();
    return options.delivery() == SPAN
        ? counts
        : counts
            .put("delivery", options.delivery().toString())
            .put(
                "openMessages",
                paged.open() + some.stream().mapToLong(one -> one.state.open().messages()).sum())
            .put("leasedMessages", some.stream().mapToLong(one -> one.state.open().leased()).sum())
            .put(
                "waitingMessages",
                paged.waiting() + some.stream().mapToLong(one -> one.state.open().waiting()).sum());
  }

  /** The head if its error is known, else the cursor that failed last. */
  private Optional<CursorView> failed(CursorView head) {
    return head.failure != null
        ? Optional.of(head)
        : lagging()
            .filter(cursor -> cursor.failure != null)
            .max(Comparator.comparingLong(cursor -> cursor.failure.atMicros()));
  }

  /** Whether messages wait because the group is paused, fails, has no consumer, or is slow. */
  boolean isInTrouble() {
    return lagging().anyMatch(cursor -> cursor.alarm() != null);
  }

  Document detail(Stream<CursorView> listed) {
    return Document.of("conflation", conflation).put("partitions", listed.map(CursorView::detail));
  }
}
