package dev.queencell.broker.writer;

import java.util.UUID;

/** A dead letter's row that goes, by itself or with the transaction that moves its message. */
public record DeadLetterRemoval(long queueId, long partitionId, UUID id) {

  public void apply(Writer writer) {
    writer.commit.rows().removeDeadLetter(id);
    var partition = writer.queues.find(queueId).partitionsById.get(partitionId);
    if (partition != null) {
      partition.addDeadLetters(-1);
    }
  }
}
