package dev.queencell.broker.features.browse;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.engine.PartitionState;
import dev.queencell.broker.engine.ReadPosition;
import dev.queencell.broker.engine.Readers;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;

/**
 * A stored message as the message browser shows it. Unless it is a dead letter, its status
 * (pending, processing or completed) follows from the consumer groups' positions. Its JSON includes
 * the decrypted payload.
 */
record BrowsedMessage(PartitionState partition, Readers readers, long offset, boolean dead) {
  static final List<String> STATUSES = List.of("pending", "processing", "completed", "dead_letter");

  /** The status for the default group, or over all groups where that one does not read. */
  String status() {
    var groups = readers.positions();
    return dead || groups.stream().noneMatch(ReadPosition::isQueueMode)
        ? overallStatus()
        : statusAmong(groups);
  }

  /** The status over all groups: completed when every group that reads the partition is past it. */
  String overallStatus() {
    var groups = readers.positions();
    if (dead) {
      return "dead_letter";
    }
    if (groups.stream().anyMatch(this::isLeasedBy)) {
      return "processing";
    }
    return !groups.isEmpty() && groups.stream().allMatch(this::isConsumedBy)
        ? "completed"
        : "pending";
  }

  /**
   * Only the default group completes a message; a lease of any of the groups makes it processing.
   */
  private String statusAmong(List<ReadPosition> groups) {
    if (groups.stream().filter(ReadPosition::isQueueMode).anyMatch(this::isConsumedBy)) {
      return "completed";
    }
    return groups.stream().anyMatch(this::isLeasedBy) ? "processing" : "pending";
  }

  private boolean isConsumedBy(ReadPosition group) {
    return group.hasCompleted(offset);
  }

  private boolean isLeasedBy(ReadPosition group) {
    return group.leaseExpiresAt(offset) != null;
  }

  /** The fields that a list and a single message have in common. */
  Document document(Segment segment, Frames.Reader frame, PayloadCipher cipher, Timeline timeline) {
    var lease =
        readers.positions().stream()
            .filter(this::isLeasedBy)
            .max(Comparator.comparing(ReadPosition::isQueueMode));
    var payload = cipher.opened(frame.payload());
    return Document.of("id", frame.id())
        .put("transactionId", frame.transactionId().text())
        .put("partitionId", partition.uuid())
        .put("queuePath", partition.queue() + '/' + partition.name())
        .put("queue", partition.queue())
        .put("partition", partition.name())
        .put("namespace", partition.namespace())
        .put("task", partition.task())
        .put("status", status())
        .put("overallStatus", overallStatus())
        .put("traceId", frame.traceId())
        .put("producerSub", frame.producer() == null ? null : frame.producer().text())
        .put("offset", offset)
        .put("createdAt", timeline.instant(segment.createdAtMicros()))
        .put("leaseExpiresAt", lease.map(group -> group.leaseExpiresAt(offset)))
        .put("isEncrypted", !payload.equals(frame.payload()))
        .putUnlessNull("headers", cipher.opened(frame.headers()))
        .put("data", payload)
        .put("payload", payload);
  }

  /**
   * The row of the message in a segment; it is stored in the segment that begins at {@code base}.
   */
  Document listRow(Segment segment, long base, PayloadCipher cipher, Timeline timeline) {
    var frame = segment.frameAt(offset);
    var key = TransactionKey.of(frame);
    var queueMode = readers.positions().stream().filter(ReadPosition::isQueueMode).toList();
    var groups = readers.positions().stream().filter(position -> !position.isQueueMode());
    var busStatus =
        Document.of("consumedBy", groups.filter(this::isConsumedBy).count())
            .put("totalGroups", readers.mode().busGroupsCount());
    return document(segment, frame, cipher, timeline)
        .put("txnHash", new UUID(key.high(), key.low()))
        .put("queueStatus", statusAmong(queueMode))
        .put("busStatus", busStatus)
        .put("payloadAvailable", true)
        .put("segment", Document.of("seq", base).put("frameIdx", offset - base))
        .put("queuePriority", partition.options().priority());
  }

  Document seenBy(ReadPosition group) {
    return Document.of("name", group.group())
        .put("group", group.group())
        .put("consumed", isConsumedBy(group))
        .put("leaseExpiresAt", group.leaseExpiresAt(offset));
  }
}
