package dev.queencell.broker.writer;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.WorkKind;
import dev.queencell.broker.writer.AckBatch.LeaseRule;
import dev.queencell.broker.writer.AckBatch.Step;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/**
 * The acknowledgements of one call that name the same partition and the same lease; they succeed or
 * fail on their own. See {@link AckBatch} for how they are decided.
 */
final class AckWork extends WriterWork<AckOutcome[]> {
  private final AckBatch group;

  AckWork(
      UUID tenant,
      String groupName,
      PartitionId partitionId,
      List<AckItem> items,
      FailedBatches failed) {
    super(tenant);

    group = new AckBatch(tenant, partitionId, groupName, LeaseRule.NONE, items, failed);
  }

  @Override
  WorkKind kind() {
    return WorkKind.ACK;
  }

  @Override
  int messages() {
    return group.items.size();
  }

  @Override
  void process(Writer writer) {
    var step = group.prepare(writer, this);
    if (step == Step.READING) {
      return;
    }
    var outcomes =
        step == Step.READY ? group.acks.apply(writer) : refused(messages(), group.refusal);
    var queue = group.queue(writer);
    if (queue != null) {
      int succeeded = 0;
      for (var outcome : outcomes) {
        succeeded += outcome.success() ? 1 : 0;
      }
      writer.history.acked(queue, succeeded, outcomes.length - succeeded);
    }
    finish(writer, outcomes);
  }

  static AckOutcome[] refused(int items, String error) {
    var all = new AckOutcome[items];
    Arrays.fill(all, AckOutcome.refused(error));
    return all;
  }

  @Override
  public void fail() {
    future.complete(refused(messages(), AckOutcome.FLUSH_FAILED));
  }
}
