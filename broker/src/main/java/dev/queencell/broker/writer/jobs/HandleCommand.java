package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.HandleOutcome;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.Received.Handle;
import dev.queencell.broker.engine.Received.VisibilityChange;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueMinutes;
import java.util.List;

/**
 * The base of SQS's DeleteMessage and ChangeMessageVisibility commands, which address delivered
 * messages by receipt {@link Handle} and return one outcome for each. Unlike an acknowledgement, a
 * handle still works after its lease has expired, except on an ordered (FIFO) queue.
 */
public abstract class HandleCommand extends WriterCommand<List<HandleOutcome>> {
  private final String queueName;
  private final List<Handle> handles;

  HandleCommand(SqsQueue queue, List<Handle> handles) {
    super(queue.tenant(), CommandKind.ACK);
    this.queueName = queue.name();
    this.messages = handles.size();
    this.handles = handles;
  }

  /** Acts on one message; cursor and message are null for a message that is gone. */
  abstract HandleOutcome act(
      QueueMinutes history, int index, MessageCursor cursor, OpenMessage message);

  @Override
  public final void namePartitions(PartitionNames names) {
    handles.forEach(handle -> names.add(PartitionId.of(handle.partitionId())));
  }

  public final void process(QueueDirectory directory, QueueMinutes history) {
    var queue = directory.find(tenant, queueName);
    if (queue != null && loadsRedeliveries(directory, queue)) {
      return;
    }
    var outcomes = new HandleOutcome[handles.size()];
    for (int i = 0; i < outcomes.length; i++) {
      var cursor = queue == null ? null : cursor(directory, queue, handles.get(i));
      var message = cursor == null ? null : cursor.open.at(handles.get(i).offset());
      outcomes[i] = queue == null ? HandleOutcome.NO_QUEUE : act(history, i, cursor, message);
      if (message != null) {
        cursor.group.noteAck();
        cursor.settle();
      }
    }
    finish(List.of(outcomes));
  }

  /** Loads named messages that are offloaded, of one partition in each run; true if it waits. */
  private boolean loadsRedeliveries(QueueDirectory directory, Queue queue) {
    for (var handle : handles) {
      var cursor = cursor(directory, queue, handle);
      if (cursor != null && cursor.redeliveries.contains(handle.offset())) {
        var same = handles.stream().filter(each -> each.partitionId().equals(handle.partitionId()));
        cursor.offloaded().loadAt(same.map(Handle::offset).toList(), this::resumeUnlessTimedOut);
        return true;
      }
    }
    return false;
  }

  private MessageCursor cursor(QueueDirectory directory, Queue queue, Handle handle) {
    // The handle may have a partition's id from before its tenant moved to this broker.
    var id = directory.formerIds.present(tenant, PartitionId.of(handle.partitionId()));
    var partition = id.queue() == queue.id ? queue.partitionsById.get(id.partition()) : null;
    return partition != null && partition.cursor(PopRequest.QUEUE_MODE) instanceof MessageCursor c
        ? c
        : null;
  }

  /** Whether the handle at an index is of the message's last delivery, by its lease id. */
  final boolean isLast(int index, OpenMessage message) {
    return handles.get(index).leaseId().equals(message.leaseId);
  }

  /** Whether a message's lease has expired. A lease of 0 s never counts as expired. */
  static boolean hasEnded(OpenMessage message, long nowMicros) {
    return !message.isHeld(nowMicros) && message.dueMicros != message.leasedAtMicros;
  }

  /** Deletes SQS messages by their receipt handles. A message that is gone counts as deleted. */
  public static final class Completion extends HandleCommand {
    public Completion(SqsQueue queue, List<Handle> handles) {
      super(queue, handles);
    }

    @Override
    HandleOutcome act(QueueMinutes history, int index, MessageCursor cursor, OpenMessage message) {
      if (message == null) {
        return HandleOutcome.DONE;
      }
      boolean late =
          cursor.keepsOrder() && (!isLast(index, message) || hasEnded(message, cursor.nowMicros()));
      history.countAckByHandle(cursor.partition.queue, !late);
      if (late) {
        return HandleOutcome.EXPIRED;
      }
      cursor.close(message);
      return HandleOutcome.DONE;
    }
  }

  /** Changes SQS messages' visibility timeouts, up to a maximum time after their delivery. */
  public static final class DeadlineChange extends HandleCommand {
    private final List<VisibilityChange> changes;
    private final long sinceDeliveryMicrosMax;

    public DeadlineChange(SqsQueue queue, List<VisibilityChange> changes, int secondsMax) {
      super(queue, changes.stream().map(VisibilityChange::handle).toList());
      this.changes = changes;
      this.sinceDeliveryMicrosMax = secondsMax * MessageCursor.MICROS;
    }

    @Override
    HandleOutcome act(QueueMinutes history, int index, MessageCursor cursor, OpenMessage message) {
      boolean knowsLastLease = message != null && message.leaseId != null;
      if (!knowsLastLease
          || message.state() == State.SPENT
          || (cursor.keepsOrder() && !isLast(index, message))) {
        return HandleOutcome.NOT_HELD;
      }
      long now = cursor.nowMicros();
      int seconds = changes.get(index).seconds();
      long due = now + seconds * MessageCursor.MICROS;
      if (cursor.keepsOrder() && hasEnded(message, now)) {
        return HandleOutcome.EXPIRED;
      }
      if (due - message.leasedAtMicros >= sinceDeliveryMicrosMax + MessageCursor.MICROS) {
        return HandleOutcome.TOO_LONG; // The limit counts in whole seconds.
      }
      if (seconds > 0
          && message.state() != State.LEASED // Leasing it again needs a slot, and room in memory.
          && (cursor.concurrencyLeft() == 0 || !cursor.mayHide(message))) {
        return HandleOutcome.NOT_HELD;
      }
      message.leaseSize = OpenMessage.APART; // A retried receive must not repeat this lease.
      var state = seconds == 0 ? State.VISIBLE : State.LEASED;
      cursor.place(message, state, message.leaseId, due);
      return HandleOutcome.DONE;
    }
  }

  /** For an SQS move task: whether a cursor, which may be null, has an open message in memory. */
  public static boolean holds(GroupCursor cursor, long offset) {
    return cursor instanceof MessageCursor messages && messages.open.at(offset) != null;
  }

  public static void complete(GroupCursor cursor, long offset) {
    ((MessageCursor) cursor).complete(offset);
  }
}
