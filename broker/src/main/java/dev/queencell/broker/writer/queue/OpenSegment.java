package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Segment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Buffers a partition's new messages until they are sealed into one segment. That happens at the
 * latest when the current commit closes.
 */
public final class OpenSegment {
  final long base; // The offset of the first message.

  /** Messages are encoded, as <em>frames</em>, only at the sealing, so one buffer is allocated. */
  private final List<Message> messages = new ArrayList<>(1);

  private int framesBytes; // The size of that buffer.

  private int keyed; // The number of messages up to the last one with a deduplication key.

  private record Message(UUID id, PushItem item, UUID traceId, TransactionKey key) {}

  public OpenSegment(long base) {
    this.base = base;
  }

  /** Adds a message. The trace id may be null, and so may the key for deduplication. */
  public void add(UUID id, PushItem item, UUID traceId, TransactionKey key) {
    framesBytes +=
        Frames.sizeBytes(
            item.transactionId(),
            traceId,
            item.producer(),
            item.payload(),
            item.delaySeconds(),
            item.headers());
    messages.add(new Message(id, item, traceId, key));
    keyed = key == null ? keyed : messages.size();
  }

  UUID idAt(long offset) {
    return messages.get((int) (offset - base)).id();
  }

  public Segment seal(long createdAtMicros) {
    var writer = new Frames.Writer(framesBytes);
    for (var message : messages) {
      var item = message.item();
      writer.add(
          message.id(),
          item.transactionId(),
          message.traceId(),
          item.producer(),
          item.payload(),
          item.delaySeconds(),
          item.headers());
      if (item.sqs()) {
        writer.markSqs();
      }
    }
    return new Segment(base, messages.size(), createdAtMicros, writer.toBytes());
  }

  /** The keys in offset order, 16 bytes each and zero for none; null when none are kept. */
  public byte[] keyBytes() {
    if (keyed == 0) {
      return null;
    }
    var bytes = ByteBuffer.allocate(keyed * TransactionKey.BYTES);
    for (int i = 0; i < keyed; i++) {
      var key = messages.get(i).key();
      bytes.putLong(key == null ? 0 : key.high()).putLong(key == null ? 0 : key.low());
    }
    return bytes.array();
  }
}
