package dev.queencell.broker.groups;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.rule.Visibility;
import dev.queencell.broker.store.Caller;
import dev.queencell.broker.store.Segment;
import dev.queencell.broker.writer.GroupCursor;
import dev.queencell.broker.writer.RecentErrors;
import java.time.Instant;
import java.util.UUID;

/**
 * The position of a group in one partition, and the delivery of its next message. The writer's
 * thread takes the view; {@link Groups} adds a due time that has to be read.
 */
public final class CursorView {
  private static final double SECONDS_PER_HOUR = 3600.0;

  public final GroupView group;
  final String partition;
  final PartitionId partitionId;

  /** Messages behind the cursor. */
  public final long lag;

  /** The offset of the oldest of them. */
  final long nextOffset;

  /** When that message was, or is, due; null when there is none. */
  public Instant dueAt;

  /** Offsets at or below the cursor, counted from the partition's beginning. */
  private final long completed;

  /** Messages have been handed out and completed. */
  final boolean consumed;

  /** The live lease, by which a worker is known; null without one. */
  private UUID leaseId;

  private Instant leaseExpiresAt;

  /** Deliveries of the next message so far. */
  private int attempts;

  /** Failures that count towards {@code retryLimit}. */
  private int failures;

  /** The end of a {@code retryDelay}; null outside of one. */
  private Instant retryAt;

  /** {@code windowBuffer} holds the message back. */
  private boolean gathering;

  /** Who holds the lease; null without a lease, and for one of an earlier term. */
  private Caller holder;

  /** Null when no error is known. */
  final RecentErrors.Failure failure;

  CursorView(GroupView group, GroupCursor cursor, RecentErrors errors) {
    this.group = group;
    partition = cursor.partition.name;
    partitionId = new PartitionId(cursor.partition.queue.id, cursor.partition.id);
    lag = cursor.pending();
    nextOffset = cursor.nextWanted();
    completed = cursor.committed + 1;
    consumed = cursor.wasDelivered() && completed > 0;
    if (cursor.lease != null) {
      leaseId = cursor.lease.id;
      holder = cursor.lease.holder;
      leaseExpiresAt = Instant.now().plusNanos(cursor.lease.deadlineNanos - System.nanoTime());
    }
    if (isLeased() || cursor.hasPending()) {
      long untilRetry = cursor.untilRetryNanos(System.nanoTime());
      attempts = isLeased() || cursor.attemptBase == nextOffset ? cursor.attempts : 0;
      failures = cursor.retries;
      retryAt = untilRetry == 0 ? null : Instant.now().plusNanos(untilRetry);
      gathering = cursor.isGathering();
    }
    failure = attempts > 0 || failures > 0 ? errors.of(cursor) : null;
    var cached = cursor.hasPending() ? cursor.partition.cachedAt(nextOffset) : null;
    if (cached != null) {
      takeDueTime(cached);
    }
  }

  /** Takes the due time from the next message's segment, which knows a message's own delay. */
  void takeDueTime(Segment segment) {
    int index = (int) Math.max(0, nextOffset - segment.base());
    long delay = Visibility.delayMicros(group.options);
    dueAt =
        Times.instant(
            Visibility.dueMicros(segment.createdAtMicros(), segment.frames(), index, delay));
  }

  /** How long the next message has been due; 0 when there is none. */
  long lagSeconds() {
    return dueAt == null ? 0 : group.secondsSince(dueAt);
  }

  boolean isLeased() {
    return leaseId != null;
  }

  /** Why the next message is not completed yet. */
  String reason() {
    boolean repeated = failures > 0 || retryAt != null || attempts > (isLeased() ? 1 : 0);
    if (isLeased() || retryAt != null) {
      return repeated ? "retrying" : "leased";
    }
    if (gathering || (dueAt != null && dueAt.isAfter(group.now))) {
      return "delayed";
    }
    if (!group.hasConsumer()) {
      return "no_consumer";
    }
    return repeated ? "retrying" : "consuming";
  }

  Document delivery() {
    return Document.of("partition", partition)
        .put("dueAt", dueAt)
        .put("leaseExpiresAt", leaseExpiresAt)
        .put("attempts", attempts)
        .put("failures", failures)
        .put("retryAt", retryAt)
        .put("offset", nextOffset)
        .put("workerId", leaseId)
        .put("holder", holder == null ? null : holder.shown())
        .put("lastError", lastError());
  }

  /** Null when no error is known. */
  Document lastError() {
    return failure == null
        ? null
        : Document.of("message", failure.text())
            .put("partition", partition)
            .put("offset", failure.offset())
            .put("at", Times.instant(failure.atMicros()));
  }

  Document detail() {
    return delivery()
        .put("lastConsumedAt", null)
        .put("totalConsumed", completed)
        .put("offsetLag", lag)
        .put("timeLagSeconds", lagSeconds())
        .put("leaseActive", isLeased());
  }

  Document laggingRow() {
    return Document.of("consumer_group", group.name)
        .put("queue_name", group.queue)
        .put("partition_name", partition)
        .put("partition_id", partitionId.toUuid())
        .put("worker_id", leaseId)
        .put("offset_lag", lag)
        .put("time_lag_seconds", lagSeconds())
        .put("lag_hours", lagSeconds() / SECONDS_PER_HOUR)
        .put("oldest_unconsumed_at", dueAt)
        .put("last_consumed_at", null);
  }
}
