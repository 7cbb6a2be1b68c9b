package dev.queencell.broker.engine;

import dev.queencell.broker.storage.QueueCounts;
import dev.queencell.broker.storage.Slice;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/**
 * The records that the writer and the statistics API exchange: queues' traffic counters, current
 * contents and partition activity, and the trace events that clients record.
 */
public interface History {
  /**
   * Per-minute queue statistics that are still only in memory.
   *
   * @param flushes how often the writer has closed a minute
   * @param closedRows of these queues, which wait for a commit
   */
  record Unwritten(long flushes, int closedRows, List<Counted> queues) {
    /** True when nothing of these queues was written between an earlier reading and this one. */
    public boolean follows(Unwritten earlier) {
      return flushes == earlier.flushes && closedRows == earlier.closedRows;
    }
  }

  /** The tenant, name, namespace and task of the queue that some statistics belong to. */
  record Named(UUID tenant, String name, String namespace, String task) {}

  /** A copy of one queue's traffic counters for one minute, numbered from the epoch. */
  record Counted(Named queue, int minute, QueueCounts counts) {}

  /**
   * A queue with the numbers of its leases and waiting consumers.
   *
   * @param leases live leases of all groups
   * @param parked pops that wait
   */
  record Activity(QueueView queue, long leases, long parked) {}

  /** The total queues, messages and leases of the unloaded tenants, which are not in memory. */
  record Unloaded(
      long queues,
      long partitions,
      long messages,
      long pending,
      long deadLetters,
      long queuesWithPending,
      long leases,
      long processing) {
    public static final Unloaded NONE = new Unloaded(0, 0, 0, 0, 0, 0, 0, 0);
  }

  /**
   * How recently the partitions of a queue were written.
   *
   * @param live1h partitions that were written within the last hour
   * @param oldestWriteAt the earliest of the partitions' last writes; null without any write
   */
  record Liveness(
      String queue,
      String namespace,
      String task,
      int partitions,
      long live1h,
      long live24h,
      long live7d,
      long created24h,
      Instant oldestWriteAt,
      Instant newestWriteAt,
      long pending) {}

  /**
   * A trace event that a client records for a message.
   *
   * @param partitionId as the client named it
   * @param data JSON text
   */
  record Trace(
      String partitionId,
      Slice transactionId,
      String group,
      String eventType,
      String data,
      List<String> names) {}
}
