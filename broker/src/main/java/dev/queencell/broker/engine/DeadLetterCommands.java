package dev.queencell.broker.engine;

import dev.queencell.broker.storage.ReplayJob;
import java.util.List;
import java.util.UUID;

/** The arguments and outcomes of the commands on dead letters. */
public interface DeadLetterCommands {
  /** The group of the dead letters of timers that could not fire; they can not be replayed. */
  String TIMER_GROUP = "__timer__";

  /** Identifies a stored dead letter, with the bytes that its deletion frees. */
  record Row(long queueId, long partitionId, UUID id, long storedBytes) {}

  /**
   * A dead letter that a replay job is about to append to a queue.
   *
   * @param partitionId of the partition that the letter came from
   * @param traceId null for none
   * @param wasEncrypted the payload was stored encrypted; the item has it decrypted
   * @param siblings the job's later letters of the same message, which other groups have filed
   */
  record Letter(
      ReplayJob.Mark mark,
      long partitionId,
      PushItem item,
      UUID traceId,
      long storedBytes,
      boolean wasEncrypted,
      List<Row> siblings) {}

  /**
   * The outcome of one step of a replay job.
   *
   * @param waitsFor why the destination took no more letters, as text for the user; null when it
   *     took all
   */
  record Step(ReplayJob job, String waitsFor) {}
}
