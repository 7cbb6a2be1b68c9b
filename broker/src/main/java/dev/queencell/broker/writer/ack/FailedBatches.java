package dev.queencell.broker.writer.ack;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckStatus;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Counts a request's failed messages by lease, over all partitions, to detect that a pop's whole
 * batch failed. The faulty message is then unknown, so the failure need not cost a retry. Items
 * with {@code retriesPerMessage} are not counted: their consumer judges each alone. Immutable.
 *
 * @param byLease by the lease id as it was sent, which may be null
 * @param completesAny the request also completes a message, so its consumer judges them one by one
 * @param partitions those in which the request fails several messages and completes none, by their
 *     ids as they were sent
 */
public record FailedBatches(
    Map<String, Integer> byLease, boolean completesAny, Set<String> partitions) {
  public static final FailedBatches NONE = new FailedBatches(new HashMap<>(0), false, Set.of());

  public static FailedBatches of(List<AckItem> call) {
    if (call.stream().noneMatch(FailedBatches::fails)) {
      return NONE;
    }
    var byLease = new HashMap<String, Integer>();
    var byPartition = new HashMap<String, Integer>();
    var completing = new HashSet<String>();
    for (var item : call) {
      if (fails(item)) {
        byLease.merge(item.leaseId(), 1, Integer::sum);
        byPartition.merge(item.partitionId(), 1, Integer::sum);
      } else if (item.status() == AckStatus.COMPLETED) {
        completing.add(item.partitionId());
      }
    }
    byPartition.values().removeIf(failed -> failed == 1); // One failure names its culprit.
    byPartition.keySet().removeAll(completing);
    return new FailedBatches(byLease, !completing.isEmpty(), byPartition.keySet());
  }

  private static boolean fails(AckItem item) {
    return (item.status() == AckStatus.FAILED || item.status() == AckStatus.RETRY)
        && !item.retriesPerMessage();
  }

  /** Whether the request fails all of an item's lease, of several messages (size 0: unknown). */
  public boolean contains(AckItem item, int leaseSize) {
    return leaseSize != 1 && byLease.getOrDefault(item.leaseId(), 0) >= Math.max(2, leaseSize);
  }
}
