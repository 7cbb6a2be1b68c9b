package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.rule.DeliveryLog;
import dev.queencell.broker.storage.QueueOptions;
import java.util.concurrent.TimeUnit;

/**
 * Limits a consumer group's deliveries from one partition to the queue's {@code partitionRate}, by
 * a log of the recent ones, which {@code isUnwritten} from a change until a commit stores it.
 * Immutable, so that all cursors without a rate limit share {@link #UNUSED}.
 */
record PartitionRate(DeliveryLog log, boolean isUnwritten) {
  static final PartitionRate UNUSED = new PartitionRate(DeliveryLog.EMPTY, false);

  private static final int OBJECT_BYTES = 16;

  static PartitionRate load(byte[] stored, long nowMicros) {
    return new PartitionRate(DeliveryLog.of(stored, nowMicros), false);
  }

  /** How many deliveries the limit allows now; {@link Integer#MAX_VALUE} without a limit. */
  int permits(QueueOptions options, long nowMicros) {
    int limit = options.partitionRate();
    return limit == 0 ? Integer.MAX_VALUE : log.available(nowMicros, limit, windowMicros(options));
  }

  long nextPermitMicros(QueueOptions options) {
    return log.nextCapacityMicros(options.partitionRate(), windowMicros(options));
  }

  boolean isIdle(QueueOptions options, long nowMicros) {
    return log.isOver(nowMicros, windowMicros(options));
  }

  PartitionRate plus(QueueOptions options, int deliveries, long nowMicros) {
    return new PartitionRate(log.plus(nowMicros, deliveries, windowMicros(options)), true);
  }

  /** Refunds one delivery, which was made at that time. */
  PartitionRate minus(QueueOptions options, long deliveredMicros) {
    return new PartitionRate(log.minus(deliveredMicros, windowMicros(options)), true);
  }

  PartitionRate written() {
    return new PartitionRate(log, false);
  }

  int heapBytes() {
    return log.heapBytes() == 0 ? 0 : OBJECT_BYTES + log.heapBytes();
  }

  private static long windowMicros(QueueOptions options) {
    return TimeUnit.SECONDS.toMicros(options.partitionRateSeconds());
  }
}
