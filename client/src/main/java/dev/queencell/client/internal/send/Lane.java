package dev.queencell.client.internal.send;

import dev.queencell.client.SendException;
import dev.queencell.client.internal.json.PushBody;
import java.util.ArrayDeque;
import java.util.Objects;

/**
 * A producer's queue of pending messages for one partition. The {@link Outbox}'s lock guards the
 * lane.
 */
final class Lane {
  /**
   * The queue and partition that identify a lane. Every send looks one up, and a record's generated
   * {@code equals} and {@code hashCode} are slow under the C1 compiler.
   */
  record Key(String queue, String partition) {

    Key {
      Objects.requireNonNull(queue, "queue");
      partition = PushBody.partitionOrDefault(partition);
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Key key && queue.equals(key.queue) && partition.equals(key.partition);
    }

    @Override
    public int hashCode() {
      return 31 * queue.hashCode() + partition.hashCode();
    }
  }

  final Key key;
  final ArrayDeque<PendingMessage> waiting = new ArrayDeque<>();

  /** Whether a push holds the lane. */
  boolean taken;

  long sent;
  long completed;

  /** The first failure, after which nothing of this lane is sent; set by the push that holds it. */
  volatile SendException halt;

  Lane(Key key) {
    this.key = key;
  }
}
