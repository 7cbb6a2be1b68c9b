package dev.queencell.broker.writer.ack;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.writer.ack.AckBatch.LeaseRule;
import dev.queencell.broker.writer.ack.AckBatch.Step;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.FormerIds;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/**
 * The command for the acknowledgements of one request that name the same partition and lease. Each
 * succeeds or fails on its own; see {@link AckBatch}.
 */
public final class AckCommand extends WriterCommand<AckOutcome[]> {
  private final AckBatch batch;

  public AckCommand(
      UUID tenant,
      Grants grants,
      String group,
      PartitionId partitionId,
      List<AckItem> items,
      FailedBatches failed) {
    super(tenant, CommandKind.ACK);
    messages = items.size();
    // Outside a transaction, an item that names no lease needs none.
    batch =
        new AckBatch(
            partitionId, group, grants, LeaseRule.NONE, items, failed, /* inTransaction= */ false);
  }

  @Override
  public void failAsRejected() {
    future.complete(refused(AckOutcome.FLUSH_FAILED));
  }

  public void process(Acknowledgements acks, FormerIds formerIds) {
    // The client may still use an id from before its tenant moved to this broker.
    batch.partitionId = formerIds.present(tenant, batch.partitionId);
    var step = acks.prepare(batch, this);
    if (step != Step.READING) {
      var outcomes = step == Step.READY ? batch.acks.apply() : refused(batch.refusal);
      acks.count(tenant, batch, outcomes);
      finish(outcomes);
    }
  }

  private AckOutcome[] refused(String error) {
    var all = new AckOutcome[messages];
    Arrays.fill(all, AckOutcome.refused(error));
    return all;
  }

  @Override
  public void namePartitions(PartitionNames names) {
    names.add(batch.partitionId);
  }
}
