package dev.queencell.broker.writer;

import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.engine.QueueView.PartitionView;
import dev.queencell.broker.rule.DeliveryOptions;
import dev.queencell.broker.rule.OptionsJson;
import dev.queencell.broker.store.QueueOptions;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * What management asks of a queue, run on the writer. Counts come from watermarks: their cost
 * follows the number of partitions, never the number of messages.
 */
final class QueueTasks {
  private static final QueueOptions DEFAULTS = OptionsJson.read("{}");

  private QueueTasks() {}

  static QueueView configure(
      Writer writer,
      UUID tenant,
      String name,
      String namespace,
      String task,
      ObjectNode changes,
      boolean replace) {
    var queue = writer.directory.find(tenant, name);
    var before = queue == null ? writer.directory.underPlan(tenant, DEFAULTS) : queue.options;
    var options = OptionsJson.apply(before, changes, replace);
    writer.commit.encryption.check(options);
    checkDelivery(writer.directory.findPopped(tenant, name), options);
    boolean keeps = queue != null && !replace;
    var newNamespace = sentOr(namespace, keeps ? queue.namespace : "");
    var newTask = sentOr(task, keeps ? queue.task : "");
    if (queue == null) {
      queue = writer.directory.create(tenant, name, newNamespace, newTask, options);
      writer.consumers.discovery.mark(queue);
    } else {
      change(writer, queue, newNamespace, newTask, options);
    }
    return view(queue, null, false);
  }

  /** Gives a queue that exists other options. */
  static void change(
      Writer writer, Queue queue, String namespace, String task, QueueOptions options) {
    queue.change(namespace, task, options);
    writer.directory.write(queue);
    // What the options of before hid may show now.
    for (var partition : queue.partitions.values()) {
      writer.retention.watchAnew(partition);
      for (var cursor : partition.cursors()) {
        writer.delivery.endSuspension(cursor);
        cursor.reconsider();
      }
    }
    // It may be another namespace's now.
    writer.consumers.discovery.touch(queue.key.tenant());
  }

  /** A queue's cursors are all of one kind. A queue that is only awaited has none yet. */
  private static void checkDelivery(Queue queue, QueueOptions options) {
    if (queue == null || queue.options.delivery().equals(options.delivery())) {
      return;
    }
    if (!queue.awaited && !queue.groups.isEmpty()) {
      throw new OptionRefusedException(
          "options.delivery can't change from \"%s\" once the queue has been popped; delete its consumer groups first"
              .formatted(queue.options.delivery()));
    }
    if (queue.groups.values().stream().anyMatch(group -> group.conflation)) {
      throw new OptionRefusedException(DeliveryOptions.conflationRefusal(options));
    }
  }

  private static String sentOr(String sent, String fallback) {
    return sent == null || sent.isEmpty() ? fallback : sent;
  }

  static boolean delete(Writer writer, UUID tenant, String name) throws SQLException {
    var queue = writer.directory.find(tenant, name);
    if (queue == null) {
      return false;
    }
    // What was decided before is committed first; the deletion is a commit of its own.
    writer.flush(writer.clock.nanoTime());
    writer.consumers.pops.endEmpty(queue.waiting());
    writer.drop(queue);
    writer.commit.rows().deletedQueues.add(queue.id);
    writer.flush(writer.clock.nanoTime());
    writer.queues.rowsLeft.set(true);
    return true;
  }

  static QueueView view(Queue queue, String groupName, boolean withPartitions) {
    long retained = 0;
    long pending = 0;
    long processing = 0;
    long segments = 0;
    long retainedBytes = queue.copyBytes;
    long deadLetters = 0;
    var partitions = new ArrayList<PartitionView>();
    for (var partition : queue.partitions.values()) {
      var view = view(partition, groupName);
      retained += view.retained();
      pending += view.pending();
      processing += view.processing();
      segments += view.segments();
      retainedBytes += view.retainedBytes();
      deadLetters += view.deadLetters();
      if (withPartitions) {
        partitions.add(view);
      }
    }
    var group = groupName == null ? null : queue.groups.get(groupName);
    partitions.sort(Comparator.comparing(PartitionView::name));
    return new QueueView(
        new UUID(0x8000L, 0x8000_0000_0000_0000L | queue.id),
        queue.key.name(),
        queue.namespace,
        queue.task,
        instant(queue.createdAtMicros),
        queue.options,
        queue.partitions.size(),
        retained,
        pending,
        processing,
        segments,
        retainedBytes,
        deadLetters,
        group != null && group.conflation,
        partitions);
  }

  private static PartitionView view(Partition partition, String groupName) {
    long retained = partition.retained();
    long pending = 0;
    long processing = 0;
    long notWaiting = 0;
    boolean read = false;
    for (var cursor : partition.cursors()) {
      if (groupName == null || cursor.group.name.equals(groupName)) {
        read = true;
        pending = Math.max(pending, cursor.pending());
        processing = Math.max(processing, cursor.processing());
        notWaiting = Math.max(notWaiting, cursor.pending() - cursor.waitingCount());
      }
    }
    if (!read) {
      pending = retained;
    }
    return new PartitionView(
        partition.uuid(),
        partition.name,
        instant(partition.createdAtMicros),
        retained,
        pending,
        Math.min(processing, pending),
        read ? pending - notWaiting : 0,
        partition.segmentCount,
        partition.storedBytes(),
        partition.segmentCount == 0 ? null : instant(partition.oldestAtMicros),
        partition.newestAtMicros == 0 ? null : instant(partition.newestAtMicros),
        partition.deadLetters);
  }

  static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }
}
