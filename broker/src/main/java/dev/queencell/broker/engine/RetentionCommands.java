package dev.queencell.broker.engine;

import dev.queencell.broker.storage.SlotRange;
import java.util.List;

/** The values that the writer thread and the retention thread exchange to delete old messages. */
public interface RetentionCommands {
  /**
   * The end offset, age and size of a stored segment (a batch of messages), without its content.
   *
   * @param end the offset after its last message
   */
  record Head(long end, long createdAtMicros, int bytes) {}

  /**
   * The oldest offset that a partition keeps; retention deletes the rows below it.
   *
   * @param slots the table slots that may hold its segments
   */
  record Start(long partitionId, long firstOffset, SlotRange slots) {}

  /**
   * What the writer has expired in one round of retention.
   *
   * @param dead the partitions that have dead rows below their start
   * @param writerNanos how long the writer has worked on it, without the waits for its commits
   */
  record Expired(List<Start> dead, int segments, long writerNanos) {}
}
