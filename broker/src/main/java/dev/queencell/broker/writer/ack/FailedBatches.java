package dev.queencell.broker.writer.ack;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.writer.delivery.OpenMessage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts a request's failed messages by lease, over all partitions, to detect that a pop's whole
 * batch failed. The faulty message is then unknown, so the failure need not cost a retry.
 * Immutable.
 *
 * @param byLease by the lease id as it was sent, which may be null
 * @param completesAny the request also completes a message, so its consumer judges them one by one
 */
public record FailedBatches(Map<String, Integer> byLease, boolean completesAny) {
  public static final FailedBatches NONE = new FailedBatches(new HashMap<>(0), false);

  public static FailedBatches of(List<AckItem> call) {
    var byLease = NONE.byLease;
    boolean completesAny = false;
    for (var item : call) {
      completesAny |= item.status() == AckStatus.COMPLETED;
      boolean fails = item.status() == AckStatus.FAILED || item.status() == AckStatus.RETRY;
      if (fails && !item.retriesPerMessage()) {
        byLease = byLease.isEmpty() ? new HashMap<>() : byLease;
        byLease.merge(item.leaseId(), 1, Integer::sum);
      }
    }
    return byLease.isEmpty() ? NONE : new FailedBatches(byLease, completesAny);
  }

  /** Whether the call fails the whole batch, of several messages, in which a message came. */
  boolean contains(AckItem item, OpenMessage message) {
    return message.leaseSize() != 1
        && byLease.getOrDefault(item.leaseId(), 0) >= Math.max(2, message.leaseSize());
  }
}
