package dev.queencell.client;

import dev.queencell.client.Lane.Message;
import dev.queencell.client.SendException.Reason;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;

/** Pushes a batch on the caller's thread, and waits for no queue; see {@link Sender#offer}. */
final class Offer {
  private Offer() {}

  static List<Future<Receipt>> push(
      BatchSender.Push push, List<NewMessage> messages, Duration timeout) {
    var lanes = new HashMap<Lane.Key, Lane>();
    var batch = messages.stream().map(each -> inLane(each, lanes, timeout)).toList();
    new BatchSender(push).deliver(batch);
    for (var message : batch) {
      if (!message.settled()) {
        message.fail(Reason.TIMED_OUT, "held back by its queue", message.setback);
      }
      message.completeFuture();
    }
    return batch.stream().<Future<Receipt>>map(message -> message.future).toList();
  }

  private static Message inLane(NewMessage sent, Map<Lane.Key, Lane> lanes, Duration timeout) {
    var key = Lane.Key.of(sent.queue, sent.partition);
    var message =
        new Message(
            key, sent.transactionId, sent.payload(), sent.optionalFields(), timeout.toMillis());
    message.lane = lanes.computeIfAbsent(key, Lane::new);
    return message;
  }
}
