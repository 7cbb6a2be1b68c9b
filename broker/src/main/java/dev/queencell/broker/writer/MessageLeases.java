package dev.queencell.broker.writer;

import dev.queencell.broker.engine.HandleOutcome;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult.Repeated;
import dev.queencell.broker.engine.Received.Handle;
import dev.queencell.broker.engine.Received.VisibilityChange;
import dev.queencell.broker.engine.WorkKind;
import dev.queencell.broker.writer.OpenMessage.State;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Completes and hides delivered messages by their {@link Handle}, in queue mode. Unlike an
 * acknowledgement, a handle outlives its lease where the queue keeps no order. Thread-safe; every
 * result is durable.
 */
record MessageLeases(WriterCalls calls) {
  /** Completes messages. A message that is gone counts as completed. */
  CompletableFuture<List<HandleOutcome>> complete(UUID tenant, String queue, List<Handle> handles) {
    return start(tenant, () -> new Completion(tenant, queue, handles));
  }

  /**
   * Gives messages new deadlines, sooner or later ones.
   *
   * @param sinceDeliverySecondsMax how long after its delivery a deadline may be
   */
  CompletableFuture<List<HandleOutcome>> hide(
      UUID tenant, String queue, List<VisibilityChange> changes, int sinceDeliverySecondsMax) {
    return start(tenant, () -> new DeadlineChange(tenant, queue, changes, sinceDeliverySecondsMax));
  }

  /** Repeats a pop's answer with a new deadline, unless a message was completed or changed. */
  CompletableFuture<Repeated> repeat(
      UUID tenant, String queue, UUID leaseId, int leaseSeconds, int withinSeconds) {
    return start(tenant, () -> new PopRepeat(tenant, queue, leaseId, leaseSeconds, withinSeconds));
  }

  private <T> CompletableFuture<T> start(UUID tenant, Supplier<WriterWork<T>> work) {
    return calls.start(tenant, term -> term.start(work.get()));
  }

  /** A command that acts on the message of each handle, with one outcome for each handle. */
  private abstract static class ByHandles extends WriterWork<List<HandleOutcome>> {
    private final String queueName;
    private final List<Handle> handles;

    ByHandles(UUID tenant, String queueName, List<Handle> handles) {
      super(tenant);
      this.queueName = queueName;
      this.handles = handles;
    }

    /** Acts on one message; cursor and message are null for a message that is gone. */
    abstract HandleOutcome act(
        Deliveries delivery, int index, MessageCursor cursor, OpenMessage message);

    @Override
    final WorkKind kind() {
      return WorkKind.ACK;
    }

    @Override
    final int messages() {
      return handles.size();
    }

    @Override
    final void process(Writer writer) {
      var queue = writer.directory.find(tenant, queueName);
      var outcomes = new HandleOutcome[handles.size()];
      for (int i = 0; i < outcomes.length; i++) {
        var cursor = queue == null ? null : cursor(writer, queue, handles.get(i));
        var message = cursor == null ? null : cursor.open.at(handles.get(i).offset());
        outcomes[i] =
            queue == null ? HandleOutcome.NO_QUEUE : act(writer.delivery, i, cursor, message);
        if (message != null) {
          cursor.group.lastAckMicros = writer.delivery.nowMicros();
          writer.commit.serves(cursor.group);
          cursor.settle();
        }
      }
      finish(writer, List.of(outcomes));
    }

    private MessageCursor cursor(Writer writer, Queue queue, Handle handle) {
      var id = writer.moving.present(tenant, PartitionId.of(handle.partitionId()));
      var partition = id.queue() == queue.id ? queue.partitionsById.get(id.partition()) : null;
      var group = queue.groups.get(PopRequest.QUEUE_MODE);
      return partition != null
              && group != null
              && partition.cursor(group) instanceof MessageCursor c
          ? c
          : null;
    }

    /** Whether the handle is of the message's last delivery. */
    final boolean isLast(int index, OpenMessage message) {
      return handles.get(index).leaseId().equals(message.leaseId);
    }

    /** Whether a message's lease has expired. A lease of 0 s never counts as expired. */
    static boolean hasEnded(OpenMessage message, long nowMicros) {
      return !message.isHeld(nowMicros) && message.dueMicros != message.leasedAtMicros;
    }
  }

  private static final class Completion extends ByHandles {
    Completion(UUID tenant, String queueName, List<Handle> handles) {
      super(tenant, queueName, handles);
    }

    @Override
    HandleOutcome act(Deliveries delivery, int index, MessageCursor cursor, OpenMessage message) {
      if (message == null) {
        return HandleOutcome.DONE;
      }
      boolean late =
          cursor.keepsOrder()
              && (!isLast(index, message) || hasEnded(message, delivery.nowMicros()));
      delivery.history.acked(cursor.partition.queue, late ? 0 : 1, late ? 1 : 0);
      if (late) {
        return HandleOutcome.EXPIRED;
      }
      delivery.counters.ackMessages.increment();
      cursor.close(message);
      return HandleOutcome.DONE;
    }
  }

  private static final class DeadlineChange extends ByHandles {
    private final List<VisibilityChange> changes;
    private final long sinceDeliveryMicrosMax;

    DeadlineChange(UUID tenant, String queueName, List<VisibilityChange> changes, int secondsMax) {
      super(tenant, queueName, changes.stream().map(VisibilityChange::handle).toList());
      this.changes = changes;
      this.sinceDeliveryMicrosMax = secondsMax * MessageCursor.MICROS;
    }

    @Override
    HandleOutcome act(Deliveries delivery, int index, MessageCursor cursor, OpenMessage message) {
      if (message == null
          || message.leaseId == null
          || message.state == State.SPENT
          || (cursor.keepsOrder() && !isLast(index, message))) {
        return HandleOutcome.NOT_HELD;
      }
      long now = delivery.nowMicros();
      int seconds = changes.get(index).seconds();
      long due = now + seconds * MessageCursor.MICROS;
      if (cursor.keepsOrder() && hasEnded(message, now)) {
        return HandleOutcome.EXPIRED;
      }
      if (due - message.leasedAtMicros >= sinceDeliveryMicrosMax + MessageCursor.MICROS) {
        return HandleOutcome.TOO_LONG;
      }
      if (seconds > 0 && message.state != State.LEASED && cursor.concurrencyRoom() == 0) {
        return HandleOutcome.NOT_HELD;
      }
      message.leaseSize = -1;
      var state = seconds == 0 ? State.VISIBLE : State.LEASED;
      cursor.place(message, state, message.leaseId, due);
      return HandleOutcome.DONE;
    }
  }
}
