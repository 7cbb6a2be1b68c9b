package dev.queencell.broker.writer;

import dev.queencell.broker.engine.DeadLetterCommands;
import dev.queencell.broker.store.EntryKey;
import java.util.List;

/** Removes a dead letter's row, by itself or with the transaction that moves its message. */
record DeadLetterRemoval(DeadLetterCommands.Row row) implements Rider {
  @Override
  public List<EntryKey> keys() {
    return List.of();
  }

  @Override
  public boolean decide(RiderContext context) {
    return context.writer.queues.find(row.queueId()) != null;
  }

  @Override
  public void apply(RiderContext context) {
    remove(context.writer, row);
  }

  /** Removes a row whose queue exists. */
  static void remove(Writer writer, DeadLetterCommands.Row row) {
    writer.commit.rows().deadLettersGone.add(row.id());
    var queue = writer.queues.find(row.queueId());
    writer.directory.addDeadLetterBytes(queue, -row.storedBytes());
    var partition = queue.partitionsById.get(row.partitionId());
    if (partition != null) {
      partition.addDeadLetters(-1);
    }
  }
}
