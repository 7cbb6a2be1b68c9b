package dev.queencell.broker.sqs;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.http.Names;
import dev.queencell.broker.store.Slice;
import dev.queencell.http.Json;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * A message that the engine has handed out, as SQS sees it.
 *
 * <p>A message in a dead-letter queue carries its past in the headers of its frame: the queue that
 * it came from, its receives there, and its times. So the writer moves a message without looking
 * into its payload, and native consumers see that past too. A native push may set these headers to
 * anything, so what can't be read counts as absent.
 */
final class Delivery {
  private static final String SOURCE = "sqs-source-queue";
  private static final String RECEIVES = "sqs-receives";
  private static final String SENT_MS = "sqs-sent-ms";
  private static final String FIRST_RECEIVE_MS = "sqs-first-receive-ms";
  private static final List<String> PAST = List.of(SOURCE, RECEIVES, SENT_MS, FIRST_RECEIVE_MS);
  private static final int MICROS_PER_MS = 1_000;

  private final String queueName;
  private final Received received;
  private final ObjectNode headers;

  Delivery(String queueName, Received received) {
    this.queueName = queueName;
    this.received = received;
    var stored = received.headers();
    this.headers = stored == null ? Json.object() : Json.readObjectOrEmpty(stored.toBytes());
  }

  /** The queue that has redriven the message; null for a message that was sent here. */
  String sourceQueue() {
    var name = headers.path(SOURCE).stringValue("");
    return name.isEmpty() || !Texts.isAllowed(name) ? null : name;
  }

  private long past(String header, long absent) {
    long number = Parameters.wholeNumber(headers.path(header).stringValue(""));
    return number < 0 ? absent : number;
  }

  private boolean isFifo() {
    return queueName.endsWith(SqsCommands.FIFO_SUFFIX);
  }

  private long receives() {
    return past(RECEIVES, 0) + received.deliveries();
  }

  private long sentMs() {
    return past(SENT_MS, received.createdAtMicros() / MICROS_PER_MS);
  }

  private long firstReceiveMs() {
    return past(FIRST_RECEIVE_MS, received.firstDeliveredMicros() / MICROS_PER_MS);
  }

  /**
   * Writes the message into the answer of a receive.
   *
   * @param region of the ARNs in the answer
   * @param attributeNames the message attributes that the receive asks for
   * @param systemNames the system attributes that it asks for
   */
  void write(String region, Result result, List<String> attributeNames, List<String> systemNames) {
    var message = Message.of(received.payload(), received.frame().isSqs());
    result.text("MessageId", received.frame().id().toString());
    result.text("ReceiptHandle", Receipts.text(queueName, received.handle()));
    result.text("MD5OfBody", Digests.md5(message.body()));
    result.text("Body", message.body());
    if (!systemNames.isEmpty()) {
      var system = system(region, message);
      if (!systemNames.contains("All")) {
        system.keySet().retainAll(systemNames);
      }
      result.textMap(Plural.ATTRIBUTES, system);
    }
    var attributes = message.attributes().only(attributeNames);
    result.text("MD5OfMessageAttributes", attributes.md5());
    attributes.write(result, MessageAttributes.NAME);
  }

  private Map<String, String> system(String region, Message message) {
    var system = new LinkedHashMap<>(message.system());
    var sender = received.frame().producer();
    boolean hasSender = sender != null && Texts.isAllowed(sender);
    system.put("SenderId", hasSender ? sender.text() : Call.ACCOUNT);
    system.put("SentTimestamp", Long.toString(sentMs()));
    system.put("ApproximateReceiveCount", Long.toString(receives()));
    system.put("ApproximateFirstReceiveTimestamp", Long.toString(firstReceiveMs()));
    var source = sourceQueue();
    if (source != null) {
      system.put("DeadLetterQueueSourceArn", Call.arn(region, source));
    }
    if (isFifo()) {
      var partition = received.partition();
      system.putIfAbsent(Message.GROUP_ID, Texts.isAllowed(partition) ? partition : "?");
      if (source != null || !system.containsKey(Message.DEDUPLICATION_ID)) {
        system.put(Message.DEDUPLICATION_ID, received.frame().id().toString());
      }
      long offset = received.handle().offset();
      system.put("SequenceNumber", Message.sequenceNumber(received.createdAtMicros(), offset));
    }
    return system;
  }

  /** The same message in a dead-letter queue. Runs on the writer's thread. */
  PushItem redriven(String target) {
    var past = headers.deepCopy().put(SOURCE, queueName);
    past.put(RECEIVES, Long.toString(receives()));
    past.put(FIRST_RECEIVE_MS, Long.toString(firstReceiveMs()));
    if (!isFifo()) {
      past.put(SENT_MS, Long.toString(sentMs()));
    }
    return item(target, received.frame().id(), past);
  }

  /** A move task's copy of the message: the same content, without the redrive's headers. */
  PushItem renewed(String destination) {
    return item(destination, null, headers.deepCopy().without(PAST));
  }

  private PushItem item(String queue, UUID id, ObjectNode newHeaders) {
    boolean wasDelayed =
        !isFifo() && received.partition().startsWith(SqsCommands.DELAY_PARTITION_PREFIX);
    return new PushItem(
        queue,
        wasDelayed ? Names.DEFAULT_PARTITION : received.partition(),
        null,
        received.frame().producer(),
        received.payload(),
        id,
        0,
        newHeaders.isEmpty() ? null : Slice.of(Json.bytes(newHeaders)),
        received.frame().isSqs());
  }
}
