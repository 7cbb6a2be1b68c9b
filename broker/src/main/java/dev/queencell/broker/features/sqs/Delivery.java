package dev.queencell.broker.features.sqs;

import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.RedriveHistory;
import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Converts a message that the engine has delivered into its form in an SQS {@code ReceiveMessage}
 * response: receipt handle, body, digests and attributes.
 */
record Delivery(SqsQueue queue, Received received) {

  /** The queue that has redriven a message; null for a message that was sent to its queue. */
  static String sourceQueue(RedriveHistory history) {
    var name = history.sourceQueue();
    return name.isEmpty() || !Texts.isAllowed(name) ? null : name;
  }

  /**
   * Writes the message into the response of a receive.
   *
   * @param region of the ARNs in the response
   * @param attributeNames the requested message attributes
   * @param systemNames the requested system attributes
   */
  void write(String region, Result result, List<String> attributeNames, List<String> systemNames) {
    var message = Message.of(received.payload(), received.frame().isSqs());
    result.text("MessageId", received.frame().id().toString());
    result.text("ReceiptHandle", Receipts.text(queue.name(), received.handle()));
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
    var history = new RedriveHistory(queue.name(), received);
    var sender = received.frame().producer();
    boolean hasSender = sender != null && Texts.isAllowed(sender);
    system.put("SenderId", hasSender ? sender.text() : ActionCall.ACCOUNT);
    system.put("SentTimestamp", Long.toString(history.sentMs()));
    system.put("ApproximateReceiveCount", Long.toString(history.receives()));
    system.put("ApproximateFirstReceiveTimestamp", Long.toString(history.firstReceiveMs()));
    var source = sourceQueue(history);
    if (source != null) {
      system.put("DeadLetterQueueSourceArn", ActionCall.arn(region, source));
    }
    if (SqsCommands.isFifo(queue.name())) {
      var partition = received.partition();
      system.putIfAbsent(Message.GROUP_ID, Texts.isAllowed(partition) ? partition : "?");
      if (source != null || !system.containsKey(Message.DEDUPLICATION_ID)) {
        system.put(Message.DEDUPLICATION_ID, received.frame().id().toString());
      }
      long sequenceMicros = queue.options().unshiftedMicros(received.createdAtMicros());
      long offset = received.handle().offset();
      system.put("SequenceNumber", Message.sequenceNumber(sequenceMicros, offset));
    }
    return system;
  }
}
