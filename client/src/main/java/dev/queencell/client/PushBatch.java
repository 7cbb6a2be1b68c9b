package dev.queencell.client;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Builds the body of a request that pushes a batch of messages, directly as JSON bytes. Reusable
 * after {@link #clear()}; not thread-safe.
 */
public final class PushBatch extends Batch {
  private static final byte[] OPEN = JsonBytes.ascii("{\"items\":[");
  private static final byte[] QUEUE = JsonBytes.ascii("{\"queue\":");

  /** The start of the last item, which most items share with the one before. */
  private final JsonBytes address = new JsonBytes(64);

  private String lastQueue;
  private String lastPartition;

  public PushBatch() {
    super(OPEN);
  }

  /** Reserves capacity for this many more bytes of items; a batch otherwise grows by doubling. */
  public PushBatch withRoomFor(int bytes) {
    reserve(bytes);
    return this;
  }

  /**
   * Adds a message.
   *
   * @param partition null takes the queue's {@code Default}
   * @param transactionId deduplication key; null lets the broker generate one
   * @param payload holds one JSON value, taken as it is: text that is not JSON spoils the whole
   *     request
   */
  public PushBatch add(
      String queue,
      @Nullable String partition,
      @Nullable String transactionId,
      byte[] payload,
      int payloadOffset,
      int payloadLength) {
    begin(queue, partition);
    endMessage(transactionId, payload, payloadOffset, payloadLength);
    return this;
  }

  /** Adds a message that may have headers and a delay. */
  public PushBatch add(NewMessage message) {
    begin(message.queue, message.partition).raw(message.optionalFields());
    endMessage(message);
    return this;
  }

  /** Begins an item, which {@link #endMessage} ends. */
  JsonBytes begin(String queue, String partition) {
    if (!queue.equals(lastQueue) || !Objects.equals(partition, lastPartition)) {
      lastQueue = queue;
      lastPartition = partition;
      address.truncate(0).raw(QUEUE).string(queue);
      if (partition != null) {
        address.raw(PARTITION).string(partition);
      }
    }
    return next().raw(address);
  }

  /** Adds a message with a whole array as its payload. */
  public PushBatch add(String queue, @Nullable String partition, byte[] payload) {
    return add(queue, partition, null, payload, 0, payload.length);
  }

  /** Empties it for the next request. */
  public PushBatch clear() {
    empty();
    return this;
  }
}
