package dev.queencell.broker.writer.ack;

import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.writer.ack.AckBatch.Step;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.GroupCursor;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.QueueMinutes;
import java.util.UUID;

/**
 * Finds the consumer group's position for a batch of acknowledgements, and has {@link Acks} decide
 * the batch according to that group's delivery mode. An id that is not in memory is searched in
 * stored messages on another thread; the batch is then decided again, against the state at that
 * time.
 */
public record Acknowledgements(
    QueueDirectory directory, Source source, ColdReader reader, QueueMinutes history) {
  public interface Source {
    /** The cursor of a group that reads a partition, which may be made for this; else null. */
    GroupCursor findOrAddCursor(Partition partition, String groupName);

    Acks acks(GroupCursor cursor, AckBatch batch);
  }

  /** Decides, and changes nothing that a client could see. */
  public Step prepare(AckBatch batch, WriterCommand<?> waiter) {
    var partition = directory.find(waiter.tenant, batch.partitionId);
    if (partition == null
        || !batch.grants.mayConsume(partition.queue.key.name(), partition.name, batch.groupName)) {
      return batch.refused(AckOutcome.NOT_OWNED);
    }
    var cursor = source.findOrAddCursor(partition, batch.groupName);
    if (cursor == null) {
      return batch.refused(AckOutcome.CONSUMER_NOT_FOUND);
    }
    boolean isNewToBatch = !cursor.equals(batch.cursor);
    if (isNewToBatch) {
      batch.cursor = cursor;
      batch.acks = source.acks(cursor, batch);
      batch.lookedUp = null;
    } else if (batch.lookedUp != null && cursor.passed() < batch.lookedUp.passed) {
      // The cursor was moved back: what was below it may be above now.
      batch.lookedUp = null;
    }
    batch.missing.clear();
    var step = batch.acks.prepare(waiter);
    if (step != Step.SEARCH) {
      return step;
    }
    search(batch, new AckLookup(cursor, batch), waiter);
    return Step.READING;
  }

  /** Other reads take their turns between the steps. A search ends with its request's time. */
  private void search(AckBatch batch, AckLookup lookup, WriterCommand<?> waiter) {
    reader.read(
        waiter.tenant,
        lookup::step,
        isSearchOver -> {
          if (isSearchOver) {
            batch.lookedUp = lookup;
            waiter.resume();
          } else if (waiter.hasTimedOut()) {
            waiter.abandon();
          } else {
            search(batch, lookup, waiter);
          }
        });
  }

  /** Counts a batch's outcomes in its queue's statistics, if the caller may use that queue. */
  public void count(UUID tenant, AckBatch batch, AckOutcome[] outcomes) {
    var queue = directory.find(tenant, batch.partitionId.queue());
    if (queue != null && batch.grants.hasQueue(queue.key.name())) {
      int succeeded = 0;
      for (var outcome : outcomes) {
        succeeded += outcome.success() ? 1 : 0;
      }
      history.acked(queue, succeeded, outcomes.length - succeeded);
    }
  }
}
