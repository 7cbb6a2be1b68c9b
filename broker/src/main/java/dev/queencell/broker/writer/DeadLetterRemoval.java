package dev.queencell.broker.writer;

import dev.queencell.broker.store.EntryKey;
import java.util.List;
import java.util.UUID;

/** A dead letter's row that goes, by itself or with the transaction that moves its message. */
public record DeadLetterRemoval(long queueId, long partitionId, UUID id, long storedBytes)
    implements Rider {
  @Override
  public List<EntryKey> keys() {
    return List.of();
  }

  @Override
  public boolean decide(Writer writer) {
    return writer.queues.find(queueId) != null;
  }

  @Override
  public void apply(Writer writer) {
    writer.commit.rows().deadLettersGone.add(id);
    var queue = writer.queues.find(queueId);
    writer.directory.addDeadLetterBytes(queue, -storedBytes);
    var partition = queue.partitionsById.get(partitionId);
    if (partition != null) {
      partition.addDeadLetters(-1);
    }
  }
}
