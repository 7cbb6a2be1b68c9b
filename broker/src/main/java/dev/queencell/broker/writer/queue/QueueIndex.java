package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import java.util.Collection;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A concurrent index of the queues in memory, for threads other than the writer's. Any thread may
 * find a queue, and read its id, key and atomic fields; only the writer's thread changes anything.
 */
public final class QueueIndex {
  /** Tells retention that something deleted may have left rows; true at first, to look once. */
  public final AtomicBoolean hasOrphanedRows = new AtomicBoolean(true);

  /** The number of all partitions of these queues, as of the last commit. */
  public final AtomicLong partitionsAtCommit = new AtomicLong();

  private final Map<Long, Queue> byId = new ConcurrentHashMap<>();
  private final Map<Queue.Key, SqsQueue> sqs = new ConcurrentHashMap<>();
  private final Map<Queue.Key, SqsQueue> sqsWithRunningMove = new ConcurrentHashMap<>();

  /** A queue by number, or null. */
  public Queue find(long id) {
    return byId.get(id);
  }

  public Collection<Queue> all() {
    return byId.values();
  }

  void add(Queue queue) {
    byId.put(queue.id, queue);
    publishSqsOptions(queue);
  }

  void remove(Queue queue) {
    byId.remove(queue.id);
    sqs.remove(queue.key);
    sqsWithRunningMove.remove(queue.key);
  }

  /** An SQS queue by name, or null. */
  public SqsQueue sqs(UUID tenant, String name) {
    return sqs.get(new Queue.Key(tenant, name));
  }

  /** The SQS queues from which a task is moving dead letters to other queues. */
  public Collection<SqsQueue> sqsWithRunningMove() {
    return sqsWithRunningMove.values();
  }

  /** Publishes an immutable view of an SQS queue's options, which each send and receive needs. */
  void publishSqsOptions(Queue queue) {
    if (queue.isSqs()) {
      var key = queue.key;
      var view =
          new SqsQueue(key.tenant(), queue.id, key.name(), queue.createdAtMicros, queue.options);
      sqs.put(key, view);
      sqsWithRunningMove.compute(key, (_, _) -> view.sqs().runningMove() == null ? null : view);
    }
  }
}
