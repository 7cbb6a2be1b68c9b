package dev.queencell.client;

import dev.queencell.client.internal.json.AckBody;
import dev.queencell.client.internal.json.ItemList;
import dev.queencell.client.internal.json.JsonBytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds the body of a transaction: acks and pushes that commit together or not at all. Written
 * directly as JSON bytes. Reusable after {@link #clear()}; not thread-safe.
 */
public final class TransactionBatch extends Batch {
  static final String PATH = "/api/v1/transaction";

  private static final byte[] OPEN = JsonBytes.ascii("{\"operations\":[");
  private static final byte[] ACK_TYPE = JsonBytes.ascii(",\"type\":\"ack\"");
  private static final byte[] PUSH = JsonBytes.ascii("{\"type\":\"push\",\"queue\":");

  /** The messages that the transaction completes. */
  private final List<PoppedMessage> completing = new ArrayList<>();

  public TransactionBatch() {
    super(new ItemList(OPEN));
  }

  /** Adds an ack for the consumer group that has popped the message. */
  public TransactionBatch ack(PoppedMessage message, AckStatus status) {
    return ack(message.group(), message, status);
  }

  /**
   * Adds an ack.
   *
   * @param group the consumer group that popped; empty means queue mode
   */
  public TransactionBatch ack(String group, PoppedMessage message, AckStatus status) {
    if (status == AckStatus.COMPLETED) {
      completing.add(message);
    }
    AckBody.writeItem(items.next(), group, message.row, status, null).raw(ACK_TYPE).raw('}');
    return this;
  }

  /**
   * Adds a push.
   *
   * @param transactionId deduplication key, on which a duplicate undoes everything; null lets the
   *     broker generate one
   * @param payload holds one JSON value, taken as it is
   */
  public TransactionBatch push(
      String queue,
      String partition,
      @Nullable String transactionId,
      byte[] payload,
      int payloadOffset,
      int payloadLength) {
    items.next().raw(PUSH).string(queue).raw(ItemList.PARTITION).string(partition);
    items.endMessage(transactionId, payload, payloadOffset, payloadLength);
    return this;
  }

  /** Adds a push that may have headers and a delay. */
  public TransactionBatch push(NewMessage message) {
    return push(message, false);
  }

  /** The same; with {@code skipsDuplicate}, a stored transaction id undoes nothing else. */
  TransactionBatch push(NewMessage message, boolean skipsDuplicate) {
    var json = items.next().raw(PUSH).string(message.queue).raw(message.optionalFields());
    if (skipsDuplicate) {
      json.asciiText(",\"skipDuplicate\":true");
    }
    if (message.partition != null) {
      json.raw(ItemList.PARTITION).string(message.partition);
    }
    endMessage(message);
    return this;
  }

  TransactionResult send(ClientContext context) {
    encode(context.codecs());
    return ended(items.send(body -> context.postBatch(PATH, body, TransactionResult::parse)));
  }

  Riders.Result send(ClientContext context, Riders riders) {
    encode(context.codecs());
    var result =
        context.postBatch(PATH, items.send(riders::addTo), json -> riders.parse(json, size()));
    ended(result.transaction());
    return result;
  }

  /** After a commit, a worker sends no ack for a message that the transaction has completed. */
  private TransactionResult ended(TransactionResult result) {
    if (result.committed()) {
      completing.forEach(PoppedMessage::noteCompleted);
    }
    return result;
  }

  /** Empties it for the next request. */
  public TransactionBatch clear() {
    completing.clear();
    empty();
    return this;
  }
}
