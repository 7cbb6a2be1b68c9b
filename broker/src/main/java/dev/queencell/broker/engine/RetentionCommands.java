package dev.queencell.broker.engine;

/** The values about partitions that the writer and retention's thread exchange. */
public interface RetentionCommands {
  /**
   * A stored segment without its messages.
   *
   * @param end the offset after its last message
   */
  record Head(long end, long createdAtMicros, int bytes) {}

  /**
   * The first kept offset of a partition.
   *
   * @param slotMax the highest table slot that its queue has ever written
   */
  record Start(long partitionId, long firstOffset, short slotMax) {}
}
