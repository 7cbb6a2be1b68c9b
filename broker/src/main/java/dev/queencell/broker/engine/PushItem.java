package dev.queencell.broker.engine;

import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Slice;
import java.util.UUID;

/**
 * One message to append.
 *
 * @param transactionId UTF-8, or null: the generated message id is used
 * @param producer who pushed, from the credential; null for nobody
 * @param payload JSON text, stored byte for byte
 * @param id the message id that was promised before; null has one generated
 * @param delaySeconds how long after it was written it may be delivered; 0 for at once. On a queue
 *     that keeps order, the later messages of its partition wait with it.
 * @param headers the text of a JSON object of strings; null for none
 * @param sqs the payload is an SQS message: its body and attributes
 * @param tag goes into the generated id, so that a retry finds the message; null unless a proxy has
 *     given the request an id
 */
public record PushItem(
    String queue,
    String partition,
    Slice transactionId,
    Slice producer,
    Slice payload,
    UUID id,
    int delaySeconds,
    Slice headers,
    boolean sqs,
    PushTag tag) {
  /** The partition of an item that names none. */
  public static final String DEFAULT_PARTITION = QueueOptions.DEFAULT_PARTITION;

  /** A native message without a tag. */
  public PushItem(
      String queue,
      String partition,
      Slice transactionId,
      Slice producer,
      Slice payload,
      UUID id,
      int delaySeconds,
      Slice headers) {
    this(
        queue, partition, transactionId, producer, payload, id, delaySeconds, headers, false, null);
  }

  /** A native message without a promised id, a delay or headers. */
  public PushItem(
      String queue, String partition, Slice transactionId, Slice producer, Slice payload) {
    this(queue, partition, transactionId, producer, payload, null, 0, null);
  }

  public PushItem withTag(PushTag other) {
    return new PushItem(
        queue, partition, transactionId, producer, payload, id, delaySeconds, headers, sqs, other);
  }

  public PushItem inPartition(String other) {
    return new PushItem(
        queue, other, transactionId, producer, payload, id, delaySeconds, headers, sqs, tag);
  }

  /** The same message with this id, which is also its transaction id unless it has one. */
  public PushItem withId(UUID own) {
    var key = transactionId == null ? Slice.utf8(own.toString()) : transactionId;
    return new PushItem(
        queue, partition, key, producer, payload, own, delaySeconds, headers, sqs, tag);
  }

  /** Whether the message comes from a spool, so that its producer has seen it accepted. */
  public boolean wasSpooled() {
    return id != null && tag == null;
  }

  /** The bytes of payload and headers. */
  public int contentBytes() {
    return payload.length() + (headers == null ? 0 : headers.length());
  }
}
