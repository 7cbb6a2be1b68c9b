package dev.queencell.broker.history;

import dev.queencell.broker.http.Times;
import dev.queencell.broker.writer.Queue;
import dev.queencell.broker.writer.QueueTasks;
import dev.queencell.broker.writer.Writer;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * How alive the partitions of a queue are.
 *
 * @param live1h those written to within the last hour
 * @param oldestWriteAt when the one that was left alone for longest was written last; null without
 *     any
 */
record Liveness(
    String queue,
    String namespace,
    String task,
    int partitions,
    long live1h,
    long live24h,
    long live7d,
    long created24h,
    Instant oldestWriteAt,
    Instant newestWriteAt,
    long pending) {
  /** On the writer's thread. */
  static Liveness of(Writer writer, Queue queue) {
    long now = writer.commit.createdAtMicros();
    var partitions = queue.partitions.values();
    var created = partitions.stream().mapToLong(partition -> partition.createdAtMicros).toArray();
    var written = partitions.stream().mapToLong(partition -> partition.newestAtMicros).toArray();
    var writes = LongStream.of(written).filter(micros -> micros > 0).summaryStatistics();
    return new Liveness(
        queue.key.name(),
        queue.namespace,
        queue.task,
        partitions.size(),
        countSince(written, now - TimeUnit.HOURS.toMicros(1)),
        countSince(written, now - TimeUnit.DAYS.toMicros(1)),
        countSince(written, now - TimeUnit.DAYS.toMicros(7)),
        countSince(created, now - TimeUnit.DAYS.toMicros(1)),
        writes.getCount() == 0 ? null : Times.instant(writes.getMin()),
        writes.getCount() == 0 ? null : Times.instant(writes.getMax()),
        QueueTasks.view(queue, null, false).pending());
  }

  private static long countSince(long[] times, long sinceMicros) {
    return LongStream.of(times).filter(micros -> micros >= sinceMicros).count();
  }
}
