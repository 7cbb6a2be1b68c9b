package dev.queencell.broker.writer.delivery;

import dev.queencell.broker.engine.JobState;
import dev.queencell.broker.writer.jobs.MessageCursor;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.span.SpanCursor;

/**
 * Derives the state of one job from a consumer group's cursor, without a read and without copying
 * the cursor's other open messages. Changes nothing.
 */
public record CursorJobs(GroupCursor cursor) {
  /**
   * The state of the job at an offset. A dead letter counts as finished here.
   *
   * @param undelivered the job's state if the group has not reached it
   */
  public JobState.OfGroup at(long offset, JobState undelivered, long nowMicros) {
    return new JobState.OfGroup(
        cursor.group.id, cursor.group.name, stateAt(offset, undelivered, nowMicros));
  }

  private JobState stateAt(long offset, JobState undelivered, long nowMicros) {
    if (cursor instanceof MessageCursor messages && messages.isOpen(offset)) {
      var message = messages.open.at(offset);
      if (message == null) {
        return null;
      }
      // A spent message is about to become a dead letter, and no retry follows.
      boolean leased = message.state() == State.LEASED || message.state() == State.SPENT;
      return JobState.open(
          leased, message.wasDelivered(), message.deliveries, message.dueMicros, nowMicros);
    }
    if (!cursor.isPending(offset) && !isBeingPlaced()) {
      return JobState.FINISHED;
    }
    return cursor instanceof SpanCursor span && offset <= span.leaseEnd()
        ? JobState.IN_LEASED_SPAN
        : undelivered;
  }

  /** Whether the cursor stands at the partition's end only until its start has been read. */
  private boolean isBeingPlaced() {
    return cursor.isUnplaced() && (cursor.fetching() || cursor.group.isSeeding());
  }
}
